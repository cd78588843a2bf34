import { VOLUNTEER_MEMORY_LIMIT_CODE } from '@askee/compute-protocol/failure-codes'
import type { Digest, NodeId } from '@askee/core'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import { describe, expect, it } from 'vitest'
import { CheckpointVotes } from '../src/coordinator/checkpoint-votes.ts'
import { computeVerificationStats } from '../src/coordinator/confidence.ts'
import { hasCredibleFailure } from '../src/coordinator/leases/failures.ts'
import { applyCoordinatorEvent } from '../src/coordinator/machine.ts'
import type { EventOf } from '../src/coordinator/state/events.ts'
import type { LeaseRecord } from '../src/coordinator/state/state.ts'
import { AdversarialCampaign, REFEREED, repeat } from './support/adversary.ts'
import { BufferedDriver } from './support/buffered-driver.ts'
import type { CoordinatorDriver, Lease } from './support/coordinator-driver.ts'
import { createCommittedEvent, createRevealedEvent } from './support/lease-events.ts'
import {
  CORRECT_VOTE,
  commitAndReveal,
  createRefereedCampaign,
  finishRefereeRun,
  runCampaignToEnd,
} from './support/refereed.ts'

const setOf = (names: string): Set<NodeId> => new Set(names) as Set<NodeId>

function assign(driver: CoordinatorDriver, lists: Partial<EventOf<'assign'>> = {}): Lease[] {
  const event = { ...lists, type: 'assign', entropy: `${driver.now++}` } as const
  // A lone own machine gets its repetitions outside the assignment rounds.
  const leases = [...driver.state.leases.values()]
  const repetitions = leases
    .filter(({ id }) => leases.some(({ repetition }) => repetition === id))
    .map(({ id, node, task }) => ({ lease: id, node, task }))
  return [...repetitions, ...driver.feed(event).filter((effect) => effect.type === 'assign')]
}

function runToEnd(driver: CoordinatorDriver, lists: Partial<EventOf<'assign'>> = {}): void {
  for (let round = 0; round < 500 && driver.state.phase === 'running'; round++) {
    commitAndReveal(driver, assign(driver, lists), () => 'right')
    driver.sweep(1000)
    finishRefereeRun(driver)
  }
  const outcomes = driver.state.tasks.map(({ outcome }) => outcome)
  expect(outcomes).toMatchObject(outcomes.map(() => ({ kind: 'accepted', vote: CORRECT_VOTE })))
}

/** Lets the lease's node report a checkpoint, and stores it if the requester would download it. */
function saveCheckpoint(driver: CoordinatorDriver, { lease, task }: Lease): void {
  const report = { index: 'x' as Digest, fuel: 2n, cpuTime: 1 }
  const agreed = new CheckpointVotes().add(
    driver.state,
    driver.state.leases.get(lease) as LeaseRecord,
    report,
    0,
  )
  if (agreed) driver.feed({ type: 'checkpoint-stored', task, checkpoint: { ...agreed, fuel: '2', bytes: 1 } })
}

function answerResumed(driver: CoordinatorDriver, lease: Lease, output: string): void {
  driver.feed(createCommittedEvent(lease, output))
  const event = createRevealedEvent(lease, output) as EventOf<'revealed'>
  driver.feed({ ...event, reveals: event.reveals.map((one) => ({ ...one, isResumed: true })) })
}

describe('a result in doubt', () => {
  it.for([
    [12, 'a credible volunteer'],
    [24, 'the referee'],
  ] as const)('CMP-19 is checked after %i replacements by %s', ([replacements, checker]) => {
    const driver = createRefereedCampaign('abcd', { count: 4, audited: true })
    commitAndReveal(
      driver,
      assign(driver).filter(({ task }) => task > 0),
      () => 'right',
    )
    finishRefereeRun(driver)
    const held = (): Lease[] =>
      driver.task(0).leases.map((lease) => ({ ...(driver.state.leases.get(lease) as LeaseRecord), lease }))
    while (driver.task(0).replicas < 2 + replacements) {
      driver.feed({ type: 'lost', losses: [{ ...(held()[0] as Lease), reason: 'undelivered' }] })
      assign(driver)
    }
    const readmitted = setOf(
      held()
        .map(({ node }) => node)
        .join(''),
    )
    const lists = { notices: { readmitted, watched: setOf(''), onProbation: setOf('') } }
    assign(driver, lists)
    commitAndReveal(driver, held(), () => 'right')
    expect(driver.state.referee.running).toEqual(checker === 'the referee' ? { task: 0 } : undefined)
    expect(assign(driver, lists)).toMatchObject(checker === 'the referee' ? [] : [{ task: 0 }])
  })
})

describe('a node that an unfollowed notice names', () => {
  const watching = (names: string) => ({
    notices: { watched: setOf(names), readmitted: setOf(''), onProbation: setOf('') },
  })
  const answer = (driver: CoordinatorDriver, names: string): void => {
    commitAndReveal(driver, assign(driver, watching(names)), () => 'right')
    finishRefereeRun(driver)
  }

  it.each([...'abcdef'])('TRU-6 has its first result audited, with the secret %s', (secret) => {
    const driver = createRefereedCampaign('a', { f: 0, count: 5, referee: { secret, share: 0.03 } })
    answer(driver, 'a')
    expect(driver.state.referee.extraAudits).toBe(1)
    runToEnd(driver, watching('a'))
    expect(driver.state.referee.extraAudits).toBe(1)
  })

  it('TRU-3 TRU-6 gets that audit although slander of another node has drawn on the budget', () => {
    const driver = createRefereedCampaign('ab', { f: 0, count: 400 })
    while (driver.state.nextFresh < 130) answer(driver, 'a')
    const spent = driver.state.referee.extraAudits ?? 0
    for (let round = 0; round < 2; round++) answer(driver, 'ab')
    expect(driver.state.nodes['b' as NodeId]?.hasExtraAudit).toBe(true)
    expect([spent, driver.state.referee.extraAudits]).toEqual([6, 7])
  })
})

describe('a small job of short tasks', () => {
  it('CMP-19 is finished by the referee after one of its two volunteers has lied', () => {
    const driver = createRefereedCampaign('aB', { count: 20, audited: true })
    runCampaignToEnd(driver)
    expect(driver.state.tasks.map(({ outcome }) => outcome)).toMatchObject(
      Array(20).fill({ vote: CORRECT_VOTE }),
    )
  })
})

describe('failing tasks', () => {
  it('CMP-15 that exceed only volunteers’ own limits wait for a new volunteer while other tasks run', () => {
    const driver = createRefereedCampaign('a', { f: 0, count: 2, wallTime: HOUR })
    const [large, other] = assign(driver) as [Lease, Lease]
    driver.feed({ type: 'lost', losses: [{ ...large, reason: VOLUNTEER_MEMORY_LIMIT_CODE }] })
    driver.sweep(1000)
    driver.sweep(10 * MINUTE)
    expect(driver.task(0).status).toBe('open')
    commitAndReveal(driver, [other])
    driver.sweep(1000)
    expect(driver.task(0).status).toBe('undecidable')
  })

  it('CMP-19 end without waiting for an absent volunteer, although the referee has no budget left', () => {
    const campaign = new AdversarialCampaign({
      config: { ...REFEREED, count: 20, wallTime: 8 * MINUTE },
      volunteers: repeat(4, { slots: 2 }),
      taskTime: 2 * MINUTE,
      step: 20_000,
      failureOf: (task) => (task >= 12 ? 'fault/wall-time' : undefined),
    })
    campaign.run(5 * MINUTE).remove('n0' as NodeId, 'disconnected')
    expect([campaign.run(HOUR).state.phase, campaign.reasons.length]).toEqual(['finished', 8])
  })

  it('CMP-19 end although a volunteer hands them back for ever, and the referee has no budget left', () => {
    const campaign = new AdversarialCampaign({
      config: { ...REFEREED, f: 0, count: 8, wallTime: 8 * MINUTE },
      volunteers: [{}, { fails: { code: 'compute/busy' } }],
      taskTime: 2 * MINUTE,
      step: 20_000,
      failureOf: (task) => (task >= 4 ? 'fault/wall-time' : undefined),
    })
    expect([campaign.run(DAY).state.phase, campaign.reasons.length]).toEqual(['finished', 4])
  })

  it.for([
    ['two newcomers', 'ab', undefined],
    ['one node with a record', 'a', 5],
  ] as const)(
    'CMP-19 go to the referee if they failed on %s, and only a starved node runs them',
    ([, fast, verified]) => {
      const driver = new BufferedDriver('a', { ...REFEREED, count: 1, wallTime: HOUR })
      Object.assign(driver.state.nodes['a' as NodeId] ?? {}, { verified })
      for (const next of [...fast.slice(1), 'starved']) {
        const [lease] = driver.round() as [Lease]
        driver.now += HOUR
        driver.arrive(next)
        driver.lose(lease, 'fault/wall-time')
      }
      driver.advance(driver.round(MINUTE)[0] as Lease, 1000)
      driver.sweep(MINUTE)
      expect(driver.state.referee.running).toBeUndefined()
      driver.sweep(10 * MINUTE)
      expect(driver.state.referee.running).toEqual({ task: 0 })
    },
  )

  it('CMP-19 go to the referee beyond its budget if they failed on a node with credit, and the other node has left', () => {
    const driver = new BufferedDriver('a', { ...REFEREED, count: 2, wallTime: HOUR })
    const [working, failing] = driver.round() as [Lease, Lease]
    driver.arrive('tab', ['long-tasks'])
    driver.disconnect('tab')
    Object.assign(driver.state.referee, { computed: 5, cpuTime: DAY })
    driver.now += HOUR
    driver.finish([working])
    driver.lose(failing, 'fault/wall-time')
    driver.sweep(1000)
    expect(driver.state.referee.running).toEqual({ task: failing.task })
  })

  it('CMP-19 go to the referee if one node hands them back for ever, although another has committed to an answer', () => {
    const driver = new BufferedDriver('abc', { f: 1, referee: REFEREED.referee, count: 1, wallTime: HOUR })
    driver.round(MINUTE)
    driver.commit(driver.held('a')[0] as Lease, 'invented')
    driver.now += HOUR
    driver.lose(driver.held('b')[0] as Lease, 'fault/wall-time')
    for (let round = 0; round < 20; round++) {
      for (const lease of driver.held('c')) driver.lose(lease, 'compute/busy')
      driver.round(MINUTE)
    }
    expect(driver.state.leases.ofNode('a' as NodeId)).toMatchObject([{ stage: 'committed' }])
    expect(driver.state.referee.running).toEqual({ task: 0 })
  })

  it('CMP-19 do not wait for an absent volunteer if no node has a record, because every task fails', () => {
    const scenario = { config: { ...REFEREED, count: 8, wallTime: 8 * MINUTE }, taskTime: 0, step: 20_000 }
    const campaign = new AdversarialCampaign({
      ...scenario,
      volunteers: repeat(4),
      failureOf: () => 'fault/wall-time',
    })
    campaign.run(MINUTE).remove('n0' as NodeId, 'disconnected')
    expect(campaign.run(4 * HOUR).reasons).toHaveLength(8)
  })

  it.for([
    ['the fastest node timed out', {}, true],
    ['another node is as fast', { otherSpeed: 2 }, false],
    ["another node's speed is unknown", { otherSpeed: undefined }, false],
    ['it ran out of memory', { code: 'fault/host-memory' }, false],
    ['the referee refuted the last report', { lastFailureReport: 'refuted' }, false],
    ['the job tolerates a liar', { f: 1 }, false],
  ] as const)('CMP-19 weigh a single report if %s', ([, changes, isCredible]) => {
    const defaults = { f: 0, otherSpeed: 1, code: 'fault/wall-time', lastFailureReport: 'confirmed' } as const
    const { f, otherSpeed, code, lastFailureReport } = { ...defaults, ...changes }
    const driver = createRefereedCampaign('ab', { f, count: 1 })
    const nodes = { a: { verified: true, speed: 2 }, b: { verified: true, speed: otherSpeed } }
    const state = { ...driver.state, nodes, referee: { lastFailureReport } }
    const task = { attempts: { failures: { a: { code } }, tried: { a: { failures: 4 } } } }
    expect(hasCredibleFailure(state as never, task as never)).toBe(isCredible)
  })

  it.for(['fault/wall-time', 'fault/host-memory'])(
    'CMP-17 are not ended by weak own machines (%s)',
    (reason) => {
      const driver = createRefereedCampaign('abcWX', {
        audited: true,
        count: 100,
        wallTime: 1000,
        deadline: DAY,
      })
      for (let round = 0; round < 2000 && driver.state.phase === 'running'; round++) {
        const leases = assign(driver, { own: setOf('abcWX') })
        const weak = leases.filter(({ node }) => 'WX'.includes(node))
        commitAndReveal(
          driver,
          leases.filter((lease) => !weak.includes(lease)),
        )
        driver.feed({ type: 'lost', losses: weak.map((lease) => ({ ...lease, reason })) })
        driver.sweep(60_000)
        finishRefereeRun(driver)
      }
      expect(driver.state.tasks.filter(({ status }) => status !== 'accepted')).toEqual([])
    },
  )

  it('CMP-15 are completed by the referee if credible nodes report a false failure, which ends their credibility', () => {
    const volunteers = repeat(2, { fails: { code: 'fault/host-memory' } })
    const campaign = new AdversarialCampaign({
      config: { ...REFEREED, count: 6 },
      volunteers,
      taskTime: 5 * MINUTE,
      step: 10_000,
    })
    for (const node of Object.values(campaign.state.nodes)) Object.assign(node, { verified: 5 })
    expect([campaign.run(HOUR).reasons, campaign.task().status]).toEqual([[], 'accepted'])
  })
})

it('CMP-15 a task that credible nodes falsely claim to be long is finished by a trial on another node', () => {
  const config = { ...REFEREED, count: 8 }
  const campaign = new AdversarialCampaign({
    config,
    volunteers: repeat(2, { hoards: true }),
    taskTime: MINUTE,
    step: 10_000,
  })
  for (const node of Object.values(campaign.state.nodes)) Object.assign(node, { verified: 5 })
  campaign.run(MINUTE)
  for (const conduct of repeat(3)) campaign.add(conduct)
  expect([campaign.run(2 * HOUR).state.phase, campaign.reasons]).toEqual(['finished', []])
})

it('CMP-15 reports of progress do not make a node fast', () => {
  const driver = createRefereedCampaign('a', { f: 0 }, 0)
  const [lease] = assign(driver) as [Lease]
  driver.feed({ type: 'advanced', ...lease, cpuTime: 1, fuel: `${10 ** 15}` })
  commitAndReveal(driver, [lease])
  expect([driver.task().status, driver.state.nodes[lease.node]?.speed ?? 0]).toEqual(['accepted', 0])
})

describe('a check that no volunteer can do', () => {
  it('CMP-20 goes to the referee if it is a random audit', () => {
    const driver = createRefereedCampaign('ab', { audited: true, count: 200 })
    runToEnd(driver)
    const drawn = driver.state.tasks.filter(({ review }) => review.audit !== 'none')
    expect(drawn.length).toBeGreaterThan(3)
    expect(drawn.filter(({ reference }) => reference === null)).toEqual([])
  })

  it.for([
    { share: 0.03, status: 'accepted', refereed: 10 },
    { share: 0, status: 'undecidable', refereed: 0 },
  ])('CMP-20 is never skipped if the result is in doubt: %o', ({ share, status, refereed }) => {
    const config = { ...REFEREED, referee: { secret: 's', share }, count: 10 }
    const campaign = new AdversarialCampaign({
      config,
      volunteers: repeat(2),
      taskTime: MINUTE,
      step: MINUTE,
    })
    Object.assign(campaign.state.nodes['n0' as NodeId] ?? {}, { isDoubted: true })
    expect(campaign.run(DAY).state.tasks.map((task) => task.status)).toEqual(Array(10).fill(status))
    expect(computeVerificationStats(campaign.state)?.refereed).toBe(refereed)
  })

  it('CMP-12 is not settled by a smaller lead because new identities refuse it', () => {
    const config = { ...REFEREED, assurance: 'strict', count: 1 }
    const volunteers = [{}, ...repeat(2, { lies: true })]
    const campaign = new AdversarialCampaign({ config, volunteers, taskTime: 10 * MINUTE, step: MINUTE })
    Object.assign(campaign.state.referee, { computed: 5, cpuTime: DAY })
    campaign.run(2 * MINUTE).add({ lies: true })
    campaign.add({ fails: { code: 'compute/busy' }, lifetime: 2 * MINUTE })
    expect(campaign.run(DAY).task().outcome).toMatchObject({ kind: 'accepted', vote: CORRECT_VOTE })
  })
})

it('CMP-12 a doubted node gets no checkpoint, so that its next lie is proven', () => {
  const driver = createRefereedCampaign('A', { f: 0, audited: true })
  const checkpoint = { index: 'x' as Digest, fuel: '1', cpuTime: 1, bytes: 1, authors: null }
  driver.feed({ type: 'checkpoint-stored', task: 0, checkpoint })
  Object.assign(driver.state.nodes['A' as NodeId] ?? {}, { isDoubted: true })
  answerResumed(driver, assign(driver)[0] as Lease, 'wrong')
  finishRefereeRun(driver, 100)
  expect(driver.state.accusations).toMatchObject([{ node: 'A' }])
})

describe('the checkpoint of one own machine', () => {
  function resumeOnSecondMachine(): CoordinatorDriver {
    const driver = createRefereedCampaign('a', { audited: true, count: 3 })
    const own = setOf('ab')
    const first = assign(driver, { own })[0] as Lease
    saveCheckpoint(driver, first)
    driver.feed({ type: 'departed', node: first.node, reason: 'consent/revoked' })
    driver.join('b')
    answerResumed(driver, assign(driver, { own }).find(({ task }) => task === 0) as Lease, 'right')
    return driver
  }

  it('CMP-17 lets the next one finish the task alone', () => {
    const task = resumeOnSecondMachine().task()
    expect(task).toMatchObject({ outcome: { own: true }, witnesses: [{ node: 'b', isResumed: true }] })
  })

  it('CMP-17 puts that result in doubt once its author is found faulty', () => {
    const driver = resumeOnSecondMachine()
    assign(driver, { own: setOf('ab'), stopped: setOf('a') })
    expect(driver.task().status).toBe('open')
  })

  it('CMP-3 is not stored for a machine that is not the researcher’s', () => {
    const driver = createRefereedCampaign('ab', { audited: true })
    saveCheckpoint(driver, assign(driver)[0] as Lease)
    expect(driver.task().checkpoints.agreed).toBeNull()
  })
})

describe("a change of a node's standing", () => {
  it('TRU-7 lets a repaired machine finish a job alone, without any of its earlier results', () => {
    const driver = createRefereedCampaign('a', { audited: true, count: 600 })
    const own = setOf('a')
    while (driver.state.nextFresh < 600) commitAndReveal(driver, assign(driver, { own }), () => 'wrong')
    finishRefereeRun(driver)
    driver.feed({ type: 'readmitted', node: 'a' as NodeId })
    runToEnd(driver, { own })
    expect(driver.state.accusations).toHaveLength(1)
  })

  it('TRU-7 has the referee check each result of a lone machine on probation', () => {
    const driver = createRefereedCampaign('a', { audited: true, count: 5 })
    const notices = { onProbation: setOf(''), readmitted: setOf('a'), watched: setOf('') }
    runToEnd(driver, { own: setOf('a'), notices })
    expect(computeVerificationStats(driver.state)?.refereed).toBe(5)
  })

  it('TRU-7 restores the results of a machine that was disowned by mistake', () => {
    const driver = createRefereedCampaign('a', { audited: true, count: 11 })
    const own = setOf('a')
    commitAndReveal(driver, assign(driver, { own }))
    assign(driver, { own: setOf(''), disowned: own })
    expect(driver.task().status).toBe('open')
    assign(driver, { own })
    driver.sweep(1000)
    expect(driver.task()).toMatchObject({ status: 'accepted', replicas: 1 })
  })

  it('PER-7 gives a restored member no second vote on a task', () => {
    const driver = createRefereedCampaign('a', { audited: true })
    commitAndReveal(driver, assign(driver))
    const { id, ...terms } = driver.state.nodes['a' as NodeId] ?? ({} as never)
    const offer = { ...terms, engine: 'v8', replaces: null } as const
    driver.feed({ ...offer, type: 'offered', node: 'b' as NodeId, predecessors: [id] })
    expect(assign(driver)).toEqual([])
    driver.join('c')
    expect(assign(driver)).toMatchObject([{ node: 'c' }])
  })
})

it('CMP-19 a step reports a violated invariant', () => {
  const { state, now } = createRefereedCampaign('a')
  Object.assign(state.nodes['a' as NodeId] ?? {}, { inFlight: 1 })
  expect(applyCoordinatorEvent(state, { type: 'sweep', now }).violation).toMatch(/count 1 leases/)
})
