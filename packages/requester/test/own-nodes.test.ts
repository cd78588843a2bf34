import type { NodeId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { computeVerificationStats } from '../src/coordinator/confidence.ts'
import type { CoordinatorConfig } from '../src/coordinator/state/state.ts'
import type { CoordinatorDriver, Lease } from './support/coordinator-driver.ts'
import {
  CORRECT_VOTE,
  commitAndReveal,
  createRefereedCampaign,
  finishRefereeRun,
} from './support/refereed.ts'

const ADAPTIVE = { assurance: 'adaptive', adaptive: { secret: 'secret', provisional: 100 } }

/** Each letter is a node. */
function createLab(own: string, others: string, config: Partial<CoordinatorConfig> = {}) {
  const driver = createRefereedCampaign(own + others, { assurance: 'audited', count: 500, ...config })
  const owned = new Set(own) as Set<NodeId>
  const disowned = new Set<NodeId>()
  const leases: Lease[] = []
  const assign = (): Lease[] => {
    const effects = driver.feed({ type: 'assign', entropy: `${driver.now}`, own: owned, disowned })
    const assigned = effects.filter((effect) => effect.type === 'assign')
    leases.push(...assigned)
    return assigned
  }
  /** Runs the campaign to its end, and returns its statistics. */
  const run = (isWrong: (node: string, answer: number) => boolean = () => false) => {
    const answers = new Map<string, number>()
    for (let round = 0; driver.state.phase === 'running'; round++) {
      if (round > 2000) throw new Error('the campaign did not finish')
      for (const lease of assign()) {
        answers.set(lease.node, (answers.get(lease.node) ?? 0) + 1)
        answer(driver, lease, isWrong(lease.node, answers.get(lease.node) ?? 0) ? 'wrong' : 'right')
      }
      if (round % 100 === 7) driver.restart()
      finishRefereeRun(driver, 100)
      driver.sweep(100)
    }
    const { tasks, referee, accusations } = driver.state
    return {
      ...computeVerificationStats(driver.state),
      cost: (leases.length + referee.computed) / tasks.length,
      wrong: tasks.filter(
        (task) => task.status !== 'accepted' || task.outcome.vote.output !== CORRECT_VOTE.output,
      ).length,
      accused: [...new Set(accusations.map(({ node }) => node))].sort().join(''),
    }
  }
  return { driver, owned, disowned, leases, assign, run }
}

function answer(driver: CoordinatorDriver, lease: Lease, output: string): void {
  driver.vote([lease], () => output)
}

describe("the researcher's own nodes", () => {
  it.each([
    ['abc', {}],
    ['abcdefghijklmnopqrstuvwxyz', { f: 2, ...ADAPTIVE }],
  ])('CMP-17 compute each task once, and one in twelve twice (%s, %j)', (own, config) => {
    const { cost, audited = 0, own: alone, wrong, wrongAtMost } = createLab(own, '', config).run()
    expect([wrong, alone, cost]).toEqual([0, 500 - audited, (500 + audited) / 500])
    expect([41, 42]).toContain(audited)
    expect(wrongAtMost).toBeLessThan(40)
  })

  it('CMP-17 are audited less once they have passed many comparisons', () => {
    expect(createLab('ab', '', { count: 1000 }).run().audited).toBeLessThanOrEqual(44 + 11)
  })

  it.each([12, 24, 480])('CMP-20 are audited by the referee if there is only one (%i tasks)', (count) => {
    const audited = count / 12
    expect(createLab('a', '', { count }).run()).toMatchObject({ wrong: 0, audited, refereed: audited })
  })

  it.each(['ab', 'abc'])('CMP-17 have every result of a faulty machine computed once more (%s)', (own) => {
    const stats = createLab(own, '').run((node, answer) => node === 'a' && answer % 10 === 0)
    expect(stats).toMatchObject({ wrong: 0, accused: 'a' })
    expect(stats.corrected?.length).toBeGreaterThan(0)
    expect(stats.cost).toBeLessThan(1.1 + (stats.recomputed ?? 0) / 500)
  })

  it('CMP-17 take over the task of one that has left, again with a single replica', () => {
    const { driver, assign } = createLab('ab', 'x', { count: 1 })
    driver.feed({ type: 'departed', node: assign()[0]?.node as NodeId, reason: 'consent/revoked' })
    const replacements = assign()
    expect(replacements.map(({ node }) => node).join()).toMatch(/^[ab]$/)
    commitAndReveal(driver, replacements)
    expect(driver.task().outcome).toMatchObject({ own: true })
  })

  it('CMP-17 earn no reputation with results that nothing was compared with', () => {
    const { driver, run } = createLab('ab', '', { count: 48 })
    let judged = 0
    driver.watch = (_, effects) => {
      judged += effects.filter(({ type }) => type === 'judged').length
    }
    expect(2 * (run().audited ?? 0)).toBe(judged)
  })

  it('CMP-17 work beside public volunteers, whose results still need a second vote', () => {
    const { driver, run } = createLab('ab', 'wxyz')
    const { own = 0, wrong, cost } = run()
    const alone = driver.state.tasks.flatMap((task) =>
      task.status === 'accepted' && task.witnesses.length === 1 ? task.witnesses : [],
    )
    expect(new Set(alone.map(({ node }) => node))).toEqual(new Set('ab'))
    expect([wrong, alone.length]).toEqual([0, own])
    // Half of the results cost one computation, and half cost two.
    expect(cost).toBeLessThan(1.65)
  })

  it('CMP-17 keep their results when public volunteers collude', () => {
    const { driver, run } = createLab('ab', 'wxyz')
    expect(run((node, answer) => 'yz'.includes(node) && answer > 20)).toMatchObject({
      wrong: 0,
      accused: 'yz',
    })
    expect(driver.state.tasks.slice(0, 4).filter(({ review }) => review.isRecomputed)).toEqual([])
  })

  it.each([
    ['strict', { assurance: 'strict' }],
    ['diverse', { engines: 'diverse' }],
    ['without a referee', { referee: undefined }],
  ])('CMP-17 are ordinary volunteers in a campaign that is %s', (_, config) => {
    const { driver, assign } = createLab('abc', '', config as Partial<CoordinatorConfig>)
    assign()
    expect(Object.values(driver.state.nodes).filter(({ isOwn }) => isOwn)).toEqual([])
  })

  it.each(Object.entries({ audited: {}, adaptive: ADAPTIVE }))(
    "CMP-17 need a second vote once they are no longer the researcher's (%s)",
    (_, config) => {
      const { driver, owned, assign } = createLab('a', 'x', { count: 1, ...config })
      const first = assign()
      owned.clear()
      assign()
      commitAndReveal(driver, first)
      expect(driver.task().status).toBe('open')
      commitAndReveal(driver, assign())
      expect(driver.task()).toMatchObject({ status: 'accepted', replicas: 2 })
    },
  )

  it.each(Object.entries({ audited: {}, adaptive: ADAPTIVE }))(
    'CMP-17 have their single results computed again once the researcher disowns them (%s)',
    (_, config) => {
      const { driver, owned, disowned, assign, run } = createLab('ab', 'xy', { count: 48, ...config })
      for (const lease of assign()) answer(driver, lease, lease.node === 'a' ? 'wrong' : 'right')
      expect(driver.state.tasks.some(({ outcome }) => outcome?.kind === 'accepted' && outcome.own)).toBe(true)
      owned.delete('a' as NodeId)
      disowned.add('a' as NodeId)
      driver.sweep(100)
      expect(run()).toMatchObject({ wrong: 0 })
    },
  )

  it('CMP-17 keep their results when a fleet certificate merely expires', () => {
    const { driver, owned, assign, run } = createLab('ab', 'xy', { count: 48 })
    for (const lease of assign()) answer(driver, lease, 'right')
    owned.delete('a' as NodeId)
    driver.sweep(100)
    expect(run()).toMatchObject({ wrong: 0, recomputed: 0 })
  })

  it('CMP-17 are not replaced by a single other vote when the campaign is cancelled', () => {
    const { driver, assign } = createLab('a', 'xy', { count: 24 })
    const leases = assign().filter(({ node }) => node === 'a')
    for (const lease of leases) answer(driver, lease, 'right')
    const alone = leases.map(({ task }) => task).filter((task) => driver.task(task).status === 'accepted')
    expect(alone).not.toEqual([])
    // A broken commitment proves the node wrong, so that its votes are discarded.
    driver.sweep(100)
    const next = assign().find(({ node }) => node === 'a') as Lease
    driver.commit(next, 'one')
    driver.reveal(next, 'another')
    const replaced = new Set<number>()
    for (let round = 0; replaced.size === 0 && round < 100; round++) {
      driver.sweep(100)
      for (const lease of assign().filter(({ task }) => alone.includes(task) && !replaced.has(task))) {
        answer(driver, lease, 'wrong')
        replaced.add(lease.task)
      }
    }
    driver.feed({ type: 'cancelled', reason: 'enough' })
    expect(new Set([...replaced].map((task) => driver.task(task).status))).toEqual(new Set(['undecidable']))
  })

  it('CMP-17 lose a single result that awaits its recomputation when the campaign is cancelled', () => {
    const { driver, assign } = createLab('a', 'xy', { count: 4 })
    const [first] = assign().filter(({ node }) => node === 'a') as [Lease]
    answer(driver, first, 'right')
    expect(driver.task(first.task).outcome).toMatchObject({ own: true })
    driver.feed({ type: 'assign', entropy: 'stop', stopped: new Set([first.node]) })
    driver.feed({ type: 'cancelled', reason: 'enough' })
    expect(driver.task(first.task).status).toBe('undecidable')
  })
})
