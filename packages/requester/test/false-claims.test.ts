import type { LeaseId, NodeId } from '@askee/core'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import { describe, expect, it } from 'vitest'
import { countOutcomes } from '../src/campaigns/catalog.ts'
import { buildCampaignSummary } from '../src/campaigns/report.ts'
import { computeVerificationStats } from '../src/coordinator/confidence.ts'
import { fairLeasesPerSlot } from '../src/coordinator/leases/buffers.ts'
import { summarizeTaskFailure } from '../src/coordinator/leases/failures.ts'
import { NOT_ADMITTED } from '../src/coordinator/state/blame.ts'
import type { NodeRecord } from '../src/coordinator/state/state.ts'
import { AdversarialCampaign, type Conduct, LONG_TASKS, REFEREED, repeat } from './support/adversary.ts'
import { CORRECT_VOTE } from './support/refereed.ts'

const ARBITERS = [
  { arbiter: 'a referee', config: REFEREED },
  { arbiter: 'no referee', config: {} },
]

describe('false reports of failure', () => {
  it.for(['fault/wall-time', 'fault/host-memory', 'fault/engine'])(
    'CMP-15 end no task that waits for busy volunteers, when five of seven report %s',
    (code) => {
      const volunteers = [...repeat(2), ...repeat(5, { fails: { code } })]
      const scenario = { config: { ...REFEREED, count: 24 }, volunteers, taskTime: HOUR, step: 10_000 }
      expect(new AdversarialCampaign(scenario).run(10 * MINUTE).reasons).toEqual([])
    },
  )

  it('CMP-15 are not shown if the lease is too young for the time limit', () => {
    const volunteers = [{ fails: { code: 'fault/wall-time' } }]
    const campaign = new AdversarialCampaign({ config: { f: 0 }, volunteers, ...LONG_TASKS }).run(DAY)
    expect([campaign.task().status, summarizeTaskFailure(campaign.task())]).toEqual(['open', undefined])
  })

  it('CMP-15 end no task when only liars are left and the referee has refuted them', () => {
    const volunteers = repeat(5, { fails: { code: 'fault/host-memory' } })
    const scenario = { config: { ...REFEREED, count: 6 }, volunteers, taskTime: 5 * MINUTE, step: 10_000 }
    const campaign = new AdversarialCampaign(scenario).run(HOUR)
    expect([campaign.reasons, campaign.state.referee.computed]).toEqual([[], 2])
  })

  it('CMP-15 end no task while the volunteers with a record are offline', () => {
    const campaign = new AdversarialCampaign({ config: { f: 0, count: 3 }, volunteers: [{}], ...LONG_TASKS })
    campaign.run(3 * HOUR).remove('n0' as NodeId, 'left')
    for (const conduct of repeat(5, { fails: { code: 'fault/host-memory' }, lifetime: 30 * MINUTE }))
      campaign.add(conduct)
    expect(campaign.run(DAY).reasons).toEqual([])
  })

  it('CMP-15 end no task once the researcher has removed their senders', () => {
    const volunteers = [{ fails: { code: 'fault/host-memory' } }]
    const campaign = new AdversarialCampaign({ config: { f: 0 }, volunteers, taskTime: HOUR, step: 1000 })
    campaign.run(3000).remove('n0' as NodeId, NOT_ADMITTED)
    expect(summarizeTaskFailure(campaign.task())?.cause).toBe('memory')
    expect(campaign.run(10 * MINUTE).reasons).toEqual([])
  })

  it.for([
    { verified: 0, failed: undefined },
    { verified: 1, failed: 1 },
  ])('CMP-15 count after a cancellation only from a node with a record: %o', ({ verified, failed }) => {
    const volunteers = [{ fails: { code: 'fault/host-memory' } }]
    const campaign = new AdversarialCampaign({ config: { f: 0 }, volunteers, taskTime: HOUR, step: 1000 })
    const { state } = campaign.run(3000)
    Object.assign(state.nodes['n0' as NodeId] ?? {}, { verified })
    campaign.feed({ type: 'cancelled', reason: 'a wrong input' })
    const summary = buildCampaignSummary({ state, signed: { manifest: {} } } as never, campaign.now)
    expect([summary.failed, summary.failure?.volunteers]).toEqual([failed, failed])
    expect(
      countOutcomes({ exitCodes: new Map(), rejections: new Map(), replaced: new Set() }, state).failed,
    ).toBe(failed ?? 0)
  })

  it('CMP-15 end no task that slow volunteers compute, although the referee lacks the memory for it', () => {
    const code = 'fault/host-memory'
    const volunteers = [{ fails: { code } }, ...repeat(2, { share: 0.15 })]
    const scenario = { config: { ...REFEREED, count: 1 }, volunteers, taskTime: HOUR, step: MINUTE }
    expect(new AdversarialCampaign({ ...scenario, refereeFailure: code }).run(DAY).task().status).toBe(
      'accepted',
    )
  })

  it('CMP-15 end no task that a node with a record has answered, although the referee is too slow for it', () => {
    const volunteers = [{ share: 2 }, { share: 0.5 }]
    const campaign = new AdversarialCampaign({ config: { ...REFEREED, count: 1 }, volunteers, ...LONG_TASKS })
    const { state } = campaign.run(1.5 * HOUR)
    const code = 'fault/wall-time'
    Object.assign(state.nodes['n0' as NodeId] ?? {}, { verified: 1 })
    const { attempts, review } = campaign.task()
    Object.assign(campaign.task(), {
      replicas: 20,
      attempts: { ...attempts, failures: { cheater: { code } } },
      review: { ...review, hasRefereeFailed: true, refereeFailure: code },
    })
    expect(campaign.run(DAY).task().status).toBe('accepted')
  })
})

describe('a task that only newcomers have failed at', () => {
  const FAILS = { fails: { code: 'fault/host-memory' } }

  it('CMP-15 waits three days at most for a newcomer that reported progress and left', () => {
    const campaign = new AdversarialCampaign({
      config: { f: 0 },
      volunteers: [{ hoards: true }],
      ...LONG_TASKS,
    })
    campaign.run(HOUR).remove('n0' as NodeId, 'disconnected')
    campaign.add(FAILS)
    expect(campaign.run(2 * DAY).reasons).toEqual([])
    expect(campaign.run(4 * DAY).reasons).toHaveLength(1)
  })

  it('CMP-15 waits for a node with a record that has revoked its consent, which it may grant again', () => {
    const campaign = new AdversarialCampaign({ config: { f: 0, count: 2 }, volunteers: [{}], ...LONG_TASKS })
    campaign.run(3 * HOUR).remove('n0' as NodeId, 'consent/revoked')
    campaign.add(FAILS)
    expect(campaign.run(DAY).reasons).toEqual([])
  })
})

it('CMP-15 an idle node enlarges the buffers of others only if it has a record', () => {
  const { state } = new AdversarialCampaign({ config: { count: 10 }, volunteers: repeat(2), ...LONG_TASKS })
  const [busy, idle] = Object.values(state.nodes) as [NodeRecord, NodeRecord]
  const shareBeside = (node: NodeRecord) =>
    fairLeasesPerSlot(state, [{ ...busy, inFlight: 1 }, node], () => 1)
  expect(shareBeside({ ...idle, verified: 1 })).toBe(2 * shareBeside(idle))
})

it('CMP-15 a required audit does not wait for a node that never finishes an earlier task', () => {
  const config = { ...REFEREED, assurance: 'strict', count: 8 }
  const volunteers = [...repeat(2), { hoards: true } as const]
  const campaign = new AdversarialCampaign({ config, volunteers, taskTime: MINUTE, step: 10_000 })
  const { state } = campaign.run(4 * MINUTE)
  expect([state.phase, state.nodes['n2' as NodeId]?.isBehind]).toEqual(['running', true])
  Object.assign(state.nodes['n0' as NodeId] ?? {}, { isDoubted: true })
  expect([campaign.run(HOUR).state.phase, campaign.reasons]).toEqual(['finished', []])
})

describe('a task that exceeds the limits of all honest volunteers', () => {
  it('CMP-15 waits three days at most for others, after a newcomer has invented an answer', () => {
    const volunteers = [{ lies: true } as const, ...repeat(3, { fails: { code: 'consent/task-memory' } })]
    const campaign = new AdversarialCampaign({ config: { ...REFEREED, count: 1 }, volunteers, ...LONG_TASKS })
    expect(campaign.run(2 * DAY).reasons).toEqual([])
    expect(campaign.run(4 * DAY).reasons).toEqual([
      expect.stringContaining('more memory than its volunteers'),
    ])
  })
})

describe('a dispute that the referee has no budget for', () => {
  function outvoteHonestVolunteer() {
    const config = { ...REFEREED, assurance: 'strict', count: 1 }
    const volunteers = [{}, ...repeat(2, { lies: true })]
    const campaign = new AdversarialCampaign({ config, volunteers, taskTime: 10 * MINUTE, step: MINUTE })
    Object.assign(campaign.state.referee, { computed: 5, cpuTime: DAY })
    campaign.run(2 * MINUTE).add({ lies: true })
    campaign.add({})
    Object.assign(campaign.state.nodes['n4' as NodeId] ?? {}, { verified: 1 })
    campaign.remove('n4' as NodeId, 'disconnected')
    return campaign
  }

  it('CMP-15 is not won by three colluders during a night in which an honest volunteer is offline', () => {
    const campaign = outvoteHonestVolunteer().run(10 * HOUR)
    for (const conduct of repeat(5)) campaign.add(conduct)
    expect(campaign.run(DAY).task().outcome).toMatchObject({ kind: 'accepted', vote: CORRECT_VOTE })
  })

  it('CMP-15 ends if that volunteer does not return', () => {
    expect(outvoteHonestVolunteer().run(13 * HOUR).state.phase).toBe('finished')
  })
})

describe.for(ARBITERS)('a task that does fail, with $arbiter', ({ config }) => {
  const failures = [
    { code: 'fault/wall-time', step: 10 * MINUTE, message: 'exceeded its time limit' },
    { code: 'fault/host-memory', step: 10_000, message: 'exceeded its memory limit' },
  ]

  it.for(failures)(
    'CMP-15 ends with its cause $code before a large pool has tried it',
    ({ code, step, message }) => {
      const campaign = new AdversarialCampaign({
        config: { ...config, count: 20, wallTime: HOUR },
        volunteers: repeat(60),
        taskTime: 2 * step,
        step,
        failureOf: (task) => (task === 3 ? code : undefined),
      }).run(100 * step)
      expect(campaign.reasons).toEqual([expect.stringContaining(message)])
      expect(campaign.task(3).replicas).toBeLessThan(45)
    },
  )

  it.for(failures)(
    'CMP-15 ends when every task fails with $code, so that no node has a record',
    ({ code, step }) => {
      const scenario = {
        config: { ...config, count: 8, wallTime: HOUR },
        volunteers: repeat(7),
        taskTime: 0,
        step,
      }
      const campaign = new AdversarialCampaign({ ...scenario, failureOf: () => code }).run(150 * step)
      expect(campaign.reasons).toHaveLength(8)
    },
  )
})

describe('30 % dishonest volunteers', () => {
  const run = (others: readonly Conduct[]): AdversarialCampaign =>
    new AdversarialCampaign({
      config: { ...REFEREED, count: 80 },
      volunteers: [...repeat(14, { slots: 2 }), ...others],
      ...LONG_TASKS,
    }).run(3 * DAY)

  let honest: number | undefined

  it.for<[string, Conduct]>([
    ['report crashes under new identities', { slots: 64, fails: { code: 'fault/engine' }, lifetime: HOUR }],
    [
      'wait before they report the time limit',
      { slots: 64, fails: { code: 'fault/wall-time', after: 4 * HOUR } },
    ],
    ['never return their leases', { slots: 64, hoards: true }],
    ['never return them, under new identities', { slots: 64, hoards: true, lifetime: 3 * HOUR }],
    ['freeze and return again and again', { slots: 8, hoards: true, flaps: true }],
    ['never reveal', { slots: 8, withholds: true }],
  ])('CMP-15 end no task and at most double the duration if they %s', ([, conduct]) => {
    const campaign = run(repeat(6, conduct))
    expect([campaign.state.phase, campaign.reasons]).toEqual(['finished', []])
    honest ??= run([]).elapsed
    expect(campaign.elapsed).toBeLessThanOrEqual(2 * honest)
  })
})

describe('claims of slots and CPU time', () => {
  it('CMP-15 leave the last tasks to a fast volunteer, beside three with many slots and 1 % of a CPU', () => {
    const campaign = new AdversarialCampaign({
      config: { ...REFEREED, f: 0, count: 6 },
      volunteers: [...repeat(3, { slots: 6, share: 0.01 }), {}],
      taskTime: 3000,
      step: 1000,
    }).run(MINUTE)
    expect(campaign.state.phase).toBe('finished')
  })

  it('CMP-15 start few tasks on newcomers alone that claim many slots', () => {
    const volunteers = [...repeat(7, { slots: 2 }), ...repeat(3, { slots: 64 })]
    const { state } = new AdversarialCampaign({ config: { count: 100 }, volunteers, ...LONG_TASKS }).run(HOUR)
    const isTheirs = (id: LeaseId): boolean => state.nodes[state.leases.get(id)?.node as NodeId]?.slots === 64
    const alone = state.tasks.filter(({ leases }) => leases.length > 0 && leases.every(isTheirs))
    expect(alone.length).toBeLessThanOrEqual(5)
  })

  it('CMP-15 count no more CPU time than the lease is old', () => {
    const campaign = new AdversarialCampaign({ config: { f: 0 }, volunteers: [{ share: 40 }], ...LONG_TASKS })
    expect(campaign.run(HOUR).state.taskTime).toBe(LONG_TASKS.step)
  })
})

describe('a dispute that the referee cannot settle', () => {
  it('CMP-15 is decided although ten honest newcomers take it and leave', () => {
    const scenario = { config: { ...REFEREED, count: 1 }, taskTime: 20 * MINUTE, step: MINUTE }
    const campaign = new AdversarialCampaign({
      ...scenario,
      volunteers: [{}, { lies: true }],
      refereeFailure: 'fault/host-memory',
    })
    campaign.run(21 * MINUTE)
    for (const conduct of repeat(12)) campaign.add(conduct)
    for (let left = 10; left > 0 && campaign.state.phase === 'running';) {
      const { leases } = campaign.run(campaign.elapsed + MINUTE).state
      const auditor = leases.values().find(({ isAuditor, away }) => isAuditor && !away)
      if (auditor !== undefined && left-- > 0) campaign.remove(auditor.node, 'disconnected')
    }
    expect(campaign.run(DAY).task()).toMatchObject({ status: 'accepted', replicas: 13 })
  })
})

describe('an audit by a volunteer', () => {
  const scenario = { config: { ...REFEREED, count: 300 }, ...LONG_TASKS }

  it('CMP-14 does not keep its node from replacing an absent one, while it waits in a moving queue', () => {
    const campaign = new AdversarialCampaign({
      config: { f: 0, count: 100 },
      volunteers: repeat(2),
      ...LONG_TASKS,
    })
    const { leases, tasks } = campaign.run(5 * HOUR).state
    const audit = leases.ofNode('n0' as NodeId).findLast(({ isWaiting }) => isWaiting)
    Object.assign(audit ?? {}, { isDrawn: true, issued: campaign.now - 5 * HOUR })
    const [absent] = leases.ofNode('n1' as NodeId)
    campaign.remove('n1' as NodeId, 'disconnected')
    Object.assign(absent ?? {}, { awaitedUntil: campaign.now })
    expect(tasks[absent?.task ?? -1]?.replicas).toBe(1)
    expect(campaign.run(7 * HOUR).state.tasks[absent?.task ?? -1]?.replicas).toBe(2)
  })

  it('CMP-15 does not lower the bound if its first auditor gave no answer', () => {
    const { state } = new AdversarialCampaign({ ...scenario, volunteers: repeat(20, { slots: 2 }) }).run(
      7 * DAY,
    )
    const before = computeVerificationStats(state)?.wrongAtMost ?? Number.NaN
    for (const task of state.tasks) Object.assign(task, { attempts: { ...task.attempts, missedDraws: 1 } })
    expect(computeVerificationStats(state)?.wrongAtMost).toBeGreaterThan(1.5 * before)
  })
})
