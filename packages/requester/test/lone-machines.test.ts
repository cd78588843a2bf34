import type { NodeId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { computeVerificationStats } from '../src/coordinator/confidence.ts'
import { verificationPolicyOf } from '../src/coordinator/policies/index.ts'
import type { LeaseRecord } from '../src/coordinator/state/state.ts'
import { findTaskWait } from '../src/coordinator/verification/task-wait.ts'
import { CORRECT_VOTE, commitAndReveal, createRefereedCampaign } from './support/refereed.ts'

/** A job whose referee has two slots, and finishes its runs only in `finishRuns`. The node `a` is an own machine. */
function createJob(nodes: string, count: number, secret = 'secret') {
  const driver = createRefereedCampaign(nodes, {
    assurance: 'audited',
    count,
    referee: { secret, share: 0.03 },
  })
  const runs: number[] = []
  driver.watch = (_, effects) =>
    runs.push(...effects.flatMap((one) => (one.type === 'referee' ? one.task : [])))
  driver.feed({ type: 'referee-sized', slots: 2 })
  /** Answers leases until none is left. An undefined answer leaves its lease running. */
  const compute = (answerOf: (lease: LeaseRecord) => string | undefined = () => 'right'): void => {
    for (let isBusy = true; isBusy;) {
      driver.feed({ type: 'assign', entropy: `${driver.now}`, own: new Set(['a' as NodeId]) })
      const live = [...driver.state.leases.values()].filter((one) => one.stage === 'live' && answerOf(one))
      for (const lease of live)
        commitAndReveal(driver, [{ ...lease, lease: lease.id }], () => answerOf(lease) as string)
      isBusy = live.length > 0
    }
  }
  const finishRuns = (): void => {
    for (let task = runs.shift(); task !== undefined; task = runs.shift())
      driver.feed({ type: 'refereed', task, reference: { vote: CORRECT_VOTE, engine: 'v8' }, cpuTime: 5000 })
    compute()
  }
  const waits = (): string[] => {
    const { state, now } = driver
    const changes = { add: () => expect.unreachable('naming a wait has changed the state') }
    const ctx = { state, now, effects: [], changes, verification: verificationPolicyOf(state.config) }
    return state.tasks.flatMap((task) => (task.status === 'open' ? findTaskWait(ctx, task).on : []))
  }
  return { driver, runs, compute, finishRuns, waits, stats: () => computeVerificationStats(driver.state) }
}

describe('a lone own machine beside a busy referee', () => {
  it('CMP-22 repeats most audits, and only the sample of the referee counts in the bound', () => {
    const { driver, runs, compute, finishRuns, waits, stats } = createJob('a', 480)
    compute()
    expect(runs).toHaveLength(2)
    expect(new Set(waits())).toEqual(new Set(['referee', 'referee-queue']))
    finishRuns()
    const { refereed = 0, audited, wrongAtMost } = stats() ?? {}
    expect([driver.state.phase, audited]).toEqual(['finished', refereed])
    expect([11, 12]).toContain(refereed)
    expect(driver.state.tasks.filter(({ replicas }) => replicas === 2)).toHaveLength(40 - refereed)
    expect(wrongAtMost).toBe(Math.floor(Math.log(0.05) / Math.log(47 / 48)))
  })

  it.each([
    [0, 12],
    [0, 96],
    [96, 144],
  ])('CMP-22 is caught if it is always wrong in the same way from task %i of %i on', (first, count) => {
    for (const secret of 'xyz') {
      const { compute, finishRuns, stats } = createJob('a', count, secret)
      compute(({ task }) => (task >= first ? 'wrong' : 'right'))
      finishRuns()
      expect(stats()?.lies).toBeGreaterThan(0)
      expect(stats()?.own).toBeUndefined()
    }
  })

  it('CMP-22 is accused without the referee when its two answers differ', () => {
    const { driver, compute, stats } = createJob('a', 96)
    compute(({ isProbe }) => (isProbe ? 'wrong' : 'right'))
    expect(stats()).toMatchObject({ lies: 1, refereed: 0, results: 0 })
    expect(driver.state.tasks.filter(({ review }) => review.hasFailedAudit)).toHaveLength(1)
  })

  it.each(['lost', 'late'])('CMP-22 leaves a repetition that is %s to the referee', (kind) => {
    const { driver, runs, compute, waits } = createJob('a', 96)
    const findRepetition = () => driver.state.leases.values().find(({ isProbe }) => isProbe)
    compute(() => (findRepetition() ? undefined : 'right'))
    expect(waits()).toContain('repetition')
    const { task } = findRepetition() as LeaseRecord
    expect(runs).toHaveLength(1)
    if (kind === 'lost') driver.feed({ type: 'departed', node: 'a' as NodeId, reason: 'disconnected' })
    else driver.sweep(120_000)
    expect(runs.slice(1)).toEqual([task])
  })

  it("CMP-22 keeps a result whose repetition fails after the referee's budget is used up", () => {
    const { driver, compute, finishRuns, stats } = createJob('a', 96)
    const findRepetition = () => driver.state.leases.values().find(({ isProbe }) => isProbe)
    compute(() => (findRepetition() ? undefined : 'right'))
    const { id: lease, node } = findRepetition() as LeaseRecord
    Object.assign(driver.state.referee, { cpuTime: 1e6, computed: 30, audits: 25 })
    driver.feed({ type: 'lost', losses: [{ lease, node, reason: 'fault/crashed' }] })
    compute()
    driver.sweep(1000)
    driver.sweep(600_000)
    finishRuns()
    expect(stats()?.results).toBe(96)
  })

  it('CMP-22 has all runs of the referee started again after a restart', () => {
    const { driver, runs, compute } = createJob('a', 96)
    compute()
    const before = runs.splice(0)
    driver.restart()
    driver.feed({ type: 'resumed' })
    expect([runs, runs.length]).toEqual([before, 2])
  })
})

it('CMP-22 two lone volunteers need fewer audits than three for as low a bound', () => {
  const [two, three] = ['xy', 'xyz'].map((nodes) => {
    const { driver, finishRuns, stats } = createJob(nodes, 600)
    for (let round = 0; round < 600 && driver.state.phase === 'running'; round++) finishRuns()
    return stats()
  })
  expect(two).toMatchObject({ results: 600, refereed: two?.audited })
  expect(two?.audited).toBeLessThan(0.85 * (three?.audited ?? 0))
  expect(two?.wrongAtMost).toBeLessThan(1.2 * (three?.wrongAtMost ?? 0))
})
