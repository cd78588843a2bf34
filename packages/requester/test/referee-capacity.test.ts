import type { NodeId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { computeVerificationStats } from '../src/coordinator/confidence.ts'
import { drawAuditor } from '../src/coordinator/placement/auditors.ts'
import type { StepContext } from '../src/coordinator/state/context.ts'
import { isResultInDoubt } from '../src/coordinator/state/credibility.ts'
import { SeededIdGenerator } from '../src/coordinator/state/entropy.ts'
import type { LeaseRecord } from '../src/coordinator/state/state.ts'
import type { AcceptedTask, OpenTask, TaskRecord } from '../src/coordinator/state/task.ts'
import { mayBeInvented } from '../src/coordinator/verification/invented-answers.ts'
import type { CoordinatorDriver } from './support/coordinator-driver.ts'
import {
  CORRECT_VOTE,
  createRefereedCampaign,
  finishRefereeRun,
  TASK_DURATION_MS,
} from './support/refereed.ts'

const namesOf = (prefix: string, length: number): string[] => Array.from({ length }, (_, i) => prefix + i)
const HONEST = namesOf('honest', 70)
const LIARS = namesOf('liar', 30)

type Strategy = (lease: LeaseRecord) => boolean
const alwaysLies: Strategy = ({ node }) => LIARS.includes(node)
const passesProbes: Strategy = (lease) => alwaysLies(lease) && !lease.isProbe

function createCrowd(nodes: readonly string[], count: number, share?: number): CoordinatorDriver {
  const driver = createRefereedCampaign('', { audited: true, count }, share)
  for (const node of nodes) driver.join(node)
  driver.sweep(3000)
  return driver
}

/** Assigns leases and lets the volunteers answer all of them. The referee's run does not end. */
function playRound(driver: CoordinatorDriver, lies: Strategy = () => false, withholds?: Strategy): void {
  driver.assign()
  driver.sweep(TASK_DURATION_MS)
  for (const [stage, step] of [['live', 'commit'] as const, ['asked', 'reveal'] as const]) {
    for (const lease of [...driver.state.leases.values()]) {
      if (lease.stage === stage && !withholds?.(lease))
        driver[step]({ ...lease, lease: lease.id }, lies(lease) ? 'wrong' : 'right')
    }
  }
}

/** Runs the campaign to its end with a referee that needs three rounds for a task, and restarts after each of its runs. */
function playToEnd(driver: CoordinatorDriver, lies: Strategy, cpuTime?: number): void {
  for (let round = 1; round <= 300 && driver.state.phase === 'running'; round++) {
    playRound(driver, lies)
    if (round % 3 > 0) continue
    finishRefereeRun(driver, cpuTime)
    driver.restart()
  }
  expect(driver.state.phase).toBe('finished')
}

function summarize({ state }: CoordinatorDriver): { accused: string[]; wrong: number } {
  const isWrong = ({ outcome }: TaskRecord): boolean =>
    outcome?.kind !== 'accepted' || outcome.vote.output !== CORRECT_VOTE.output
  const accused = [...new Set(state.accusations.map(({ node }) => node))].sort()
  return { accused, wrong: state.tasks.filter(isWrong).length }
}

describe('more disputes than the referee can run', () => {
  it('CMP-12 exposes 30 liars among 100 volunteers with a few referee runs', () => {
    const driver = createCrowd([...HONEST, ...LIARS], 400, 0.5)
    playToEnd(driver, alwaysLies)
    expect(summarize(driver)).toEqual({ accused: LIARS.toSorted(), wrong: 0 })
    expect(driver.state.referee.computed).toBeLessThan(8)
  })

  it('CMP-12 lets volunteers outvote liars that pass their probes, and accuses no honest node', () => {
    const driver = createCrowd([...HONEST, ...LIARS], 400, 0.5)
    playToEnd(driver, passesProbes)
    const { accused, wrong } = summarize(driver)
    const contested = driver.state.tasks.filter(
      ({ outcome }) => outcome?.kind === 'accepted' && outcome.contested,
    )
    expect(accused.filter((node) => HONEST.includes(node))).toEqual([])
    expect(contested.length).toBeGreaterThan(3 * driver.state.referee.computed)
    expect(driver.state.tasks.some(({ review }) => review.hasFailedAudit)).toBe(true)
    expect(wrong).toBeLessThan(contested.length / 10)
    expect(computeVerificationStats(driver.state)?.wrongAtMost).toBeGreaterThanOrEqual(contested.length)
  })

  it('CMP-12 does not accuse a node that resumed its probe from a checkpoint', () => {
    const driver = createCrowd([...HONEST, ...LIARS], 400, 0.5)
    const misled = new Set<string>()
    const isMisled: Strategy = (lease) => {
      if (!lease.isProbe || alwaysLies(lease) || (misled.size > 0 && !misled.has(lease.node))) return false
      misled.add(lease.node)
      Object.assign(lease, { isResumed: true })
      return true
    }
    playToEnd(driver, (lease) => alwaysLies(lease) || isMisled(lease))
    expect(misled.size).toBe(1)
    expect(summarize(driver)).toEqual({ accused: LIARS.toSorted(), wrong: 0 })
  })

  it('CMP-12 stops waiting for probes that liars never answer', () => {
    const driver = createCrowd([...HONEST, ...LIARS], 400, 0.5)
    const withholds: Strategy = (lease) => alwaysLies(lease) && lease.isProbe === true
    while (!driver.state.referee.isOverloaded) {
      playRound(driver, alwaysLies)
      finishRefereeRun(driver)
    }
    for (let round = 0; round < 400 && driver.state.open > 10; round++)
      playRound(driver, alwaysLies, withholds)
    expect(driver.state.phase).toBe('running')
    expect(driver.state.open).toBeLessThanOrEqual(10)
  })

  it('CMP-12 leaves all disputes of a small pool to the referee', () => {
    const driver = createCrowd([...HONEST.slice(0, 14), ...LIARS.slice(0, 6)], 80, 0.5)
    driver.watch = () => expect(driver.state.referee.isOverloaded).toBeUndefined()
    playToEnd(driver, alwaysLies)
    expect(summarize(driver)).toEqual({ accused: LIARS.slice(0, 6), wrong: 0 })
  })
})

describe('audits in a crowd', () => {
  /** A campaign of honest volunteers whose referee is busy with its first audit until all other tasks are decided. */
  function auditWithBusyReferee(): CoordinatorDriver {
    const driver = createCrowd(HONEST, 1000, 0.3)
    for (let round = 0; round < 100 && driver.state.open > 1; round++) playRound(driver)
    return driver
  }

  it('CMP-5 go to volunteers while the referee is busy, and count as half', () => {
    const driver = auditWithBusyReferee()
    finishRefereeRun(driver)
    const { audited = 0, refereed, wrongAtMost } = computeVerificationStats(driver.state) ?? {}
    expect([driver.state.phase, refereed]).toEqual(['finished', 1])
    // One result in five is drawn for the referee, and one in twenty for volunteers.
    expect(audited).toBeGreaterThan(150)
    expect(wrongAtMost).toBe(Math.floor(Math.log(0.05) / Math.log(1 - (audited - 1) / 2 / 1000)))
  })

  it.each([
    { queue: 1, inFlight: 1, isSaturated: false },
    { queue: 8, inFlight: 3, isSaturated: true },
  ])('CMP-5 wait for busy nodes only if these have a queue for audits: %o', ({ isSaturated, ...load }) => {
    const driver = createCrowd(HONEST, 1)
    const { state, now } = driver
    const available = Object.values(state.nodes)
    for (const node of available.slice(0, 30)) Object.assign(node, { window: 1, ...load })
    const pool = {
      available,
      entropy: new SeededIdGenerator('seed'),
      isLagging: () => false,
    }
    const drawn = drawAuditor({ state, now } as StepContext, driver.task() as OpenTask, pool, () => true)
    expect(drawn).toEqual(
      isSaturated ? 'saturated' : expect.objectContaining({ node: expect.objectContaining({ inFlight: 0 }) }),
    )
  })

  it('CMP-5 give a higher bound when some of them found wrong results', () => {
    const driver = auditWithBusyReferee()
    const { audited = 0, results = 0 } = computeVerificationStats(driver.state) ?? {}
    for (const task of driver.state.tasks.slice(0, 20))
      Object.assign(task, { review: { ...task.review, hasFailedAudit: true } })
    const exposure = audited / 2 / results
    const expectedToEscape = (20 * (1 - exposure)) / exposure
    const bound = computeVerificationStats(driver.state)?.wrongAtMost
    expect(bound).toBeGreaterThan(1.3 * expectedToEscape)
    expect(bound).toBeLessThan(1.6 * expectedToEscape)
  })
})

it('CMP-5 a node that comes under suspicion during a re-examination has its earlier results recomputed', () => {
  const driver = createCrowd(HONEST, 1500, 0)
  while (driver.state.nextFresh < 1300) playRound(driver)
  const stop = (node: string) =>
    driver.feed({ type: 'assign', entropy: node, stopped: new Set([node as NodeId]) })
  const isPlain = (task: TaskRecord): boolean => task.status === 'accepted' && task.witnesses.length === 2
  const early = driver.state.tasks.find(isPlain) as AcceptedTask
  const voters = early.witnesses.map(({ node }): string => node)
  stop(HONEST.find((node) => !voters.includes(node)) as string)
  expect(driver.state.referee.reviewFrom).toBe(1024)
  stop(voters[0] as string)
  driver.assign()
  expect(driver.task(early.index)).toMatchObject({ status: 'open', review: { isRecomputed: true } })
})

it('CMP-5 a result of two outvoted nodes needs two auditors', () => {
  const { state } = createCrowd(['a', 'b', 'c', 'd'], 1)
  const votes = Object.values(state.nodes).map((node, i) => {
    if (i < 2) Object.assign(node, { isDoubted: true })
    return { node: node.id, ...(i >= 2 && { isAuditor: true }) } as LeaseRecord
  })
  const task = state.tasks[0] as TaskRecord
  expect([isResultInDoubt(state, task, votes.slice(0, 3)), isResultInDoubt(state, task, votes)]).toEqual([
    true,
    false,
  ])
})

it('CMP-5 once collusion is known, an auditor and one other voter no longer settle a result', () => {
  const { state } = createCrowd(['auditor', 'b', 'c'], 1)
  const votes = Object.values(state.nodes).map(
    ({ id }, i) => ({ node: id, ...(i === 0 && { isAuditor: true }) }) as LeaseRecord,
  )
  const isInDoubtWith = (count: number): boolean =>
    isResultInDoubt(state, state.tasks[0] as TaskRecord, votes.slice(0, count))
  expect(isInDoubtWith(2)).toBe(false)
  Object.assign(state.referee, { hasConspiracy: true })
  expect([2, 3].map(isInDoubtWith)).toEqual([true, false])
})

describe('answers that are much quicker than the referee, after collusion', () => {
  const REFEREE_TIME = 100 * TASK_DURATION_MS

  /** Plays until only the referee is awaited, then ends its run. */
  function playUntilRefereed(driver: CoordinatorDriver): void {
    for (let round = 0; round < 30; round++) playRound(driver, passesProbes)
    finishRefereeRun(driver, REFEREE_TIME)
  }

  /** Twelve colluders and no honest volunteer. The referee has exposed the first two. */
  function exposeFirstColluders(count: number): CoordinatorDriver {
    const driver = createCrowd(LIARS.slice(0, 12), count)
    for (const lease of driver.assign()) driver.commit(lease, 'wrong')
    playUntilRefereed(driver)
    expect(summarize(driver).accused).toHaveLength(2)
    return driver
  }

  it('CMP-5 are not accepted even if the auditors agree', () => {
    const driver = exposeFirstColluders(20)
    for (let run = 0; run < 3; run++) playUntilRefereed(driver)
    for (const node of HONEST.slice(0, 4)) driver.join(node)
    playToEnd(driver, passesProbes, REFEREE_TIME)
    expect(summarize(driver)).toEqual({ accused: LIARS.slice(0, 12).sort(), wrong: 0 })
  })

  it('CMP-5 are not kept when the campaign is cancelled', () => {
    const driver = exposeFirstColluders(20)
    for (let round = 0; round < 30; round++) playRound(driver, passesProbes)
    const { open } = driver.state
    driver.feed({ type: 'cancelled', reason: 'cancelled' })
    expect(open).toBeGreaterThan(15)
    expect(driver.state.tasks.filter(({ status }) => status === 'undecidable')).toHaveLength(open)
  })

  it('CMP-12 get their nodes a probe, which exposes them without another run', () => {
    const driver = exposeFirstColluders(20)
    for (let round = 0; round < 10; round++) playRound(driver, alwaysLies)
    expect([summarize(driver).accused.length, driver.state.referee.computed]).toEqual([12, 1])
  })

  it('CMP-5 need be only twice as quick if they have overtaken an auditor', () => {
    const driver = exposeFirstColluders(20)
    const { state } = driver
    driver.assign()
    const auditor = state.leases
      .values()
      .find(({ isAuditor, isProbe }) => isAuditor && !isProbe) as LeaseRecord
    const isChecked = (speedup: number): boolean =>
      mayBeInvented(state, driver.task(auditor.task) as OpenTask, [
        { node: auditor.node, issued: 0, committedAt: REFEREE_TIME / speedup } as LeaseRecord,
      ])
    expect([1, 3, 20].map(isChecked)).toEqual([false, false, true])
    Object.assign(auditor, { isReplaced: true })
    expect([1, 3, 20].map(isChecked)).toEqual([false, true, true])
  })

  it('CMP-5 cost a slow referee no more runs than there were lies', () => {
    const driver = createCrowd(LIARS.slice(0, 2), 20)
    for (const lease of driver.assign()) driver.commit(lease, 'wrong')
    playUntilRefereed(driver)
    for (const node of HONEST.slice(0, 6)) driver.join(node)
    playToEnd(driver, passesProbes, REFEREE_TIME)
    expect([summarize(driver).wrong, driver.state.referee.computed]).toEqual([0, 1 + 2])
  })
})
