import { chooseCaseCount } from '@askee/core/testing'
import { HOUR, MIB, MINUTE, SECOND } from '@askee/core/units'
import { describe, expect, it } from 'vitest'
import { drawRun } from '../../../test/fuzz/draw-run.ts'
import { drawScenario } from '../../../test/fuzz/draw-scenario.ts'
import { runScenario, type Scenario } from '../src/mesh/scenario.ts'

type Volunteer = Omit<Scenario['volunteers'][number], 'joinsAt'>

const FAST: Volunteer = { slots: 1 }
const SLOW: Volunteer = { slots: 1, cpuPercent: 1 }
const times = (count: number, volunteer: Volunteer): Volunteer[] => Array(count).fill(volunteer)

/** Runs one strict job to its end, with every invariant checked. */
async function run(
  volunteers: readonly Volunteer[],
  cpuTimes: readonly number[],
  { f = 1, timeLimit = 8 * HOUR, ...more }: Partial<Scenario> & { f?: number; timeLimit?: number },
) {
  const tasks = cpuTimes.map((cpuTime, id) => ({ id, cpuTime, memoryBytes: 20 * MIB, crashes: false }))
  const { world, jobs } = await runScenario({
    seed: 1,
    jobs: [{ at: 0, tasks, timeLimit, f, assurance: 'strict' }],
    volunteers: volunteers.map((volunteer) => ({ ...volunteer, joinsAt: 0 })),
    faults: [],
    deadline: HOUR,
    ...more,
  })
  expect(world.violation?.message).toBeUndefined()
  const reports = jobs[0]?.end?.report.tasks ?? []
  return { reports, leases: reports.reduce((sum, { replicas }) => sum + replicas, 0) }
}

describe('the real requester and workers on virtual time', () => {
  it('SIM-3 give the same event log for the same seed', async () => {
    const hashOf = async (seed: number) => (await runScenario(drawScenario(seed))).world.digest()
    const seeds = chooseCaseCount([1, 2], [1, 2, 3, 4])
    const hashes = []
    for (const seed of [...seeds, ...seeds]) hashes.push(await hashOf(seed))
    expect(hashes.slice(seeds.length)).toEqual(hashes.slice(0, seeds.length))
    expect(new Set(hashes).size).toBe(seeds.length)
  })

  it('SIM-3 count a finished run as exactly one computation, although its end is rounded up', async () => {
    const { leases } = await run([{ slots: 1, speed: 0.7 }], [SECOND], { f: 0, maxWork: 1 })
    expect(leases).toBe(1)
  })

  it('CMP-14 start tasks on two fast volunteers while the third lags', async () => {
    await run([FAST, FAST, SLOW], Array(12).fill(2 * MINUTE), { tick: 20 * SECOND, deadline: 50 * MINUTE })
  })

  it('CMP-14 give the last tasks to a large machine that is far ahead of three small ones', async () => {
    const volunteers = [{ slots: 4, speed: 1.5 }, ...times(3, FAST)]
    await run(volunteers, Array(20).fill(2 * HOUR), { seed: 2, tick: 10 * MINUTE, deadline: 30 * HOUR })
  })

  it('CMP-14 move tasks to a fast volunteer although slow ones took them all first', async () => {
    const slow = times(3, { ...SLOW, slots: 6 }).map((one) => ({ ...one, joinsAt: 0 }))
    const volunteers = [...slow, { ...FAST, joinsAt: 5 * SECOND }]
    await run([], Array(6).fill(5 * SECOND), { f: 0, volunteers, deadline: 3 * MINUTE })
  })

  it('CMP-14 wait for no audit that only a volunteer could take who still computes an accepted task', async () => {
    // The fuzzer found this with the same seed.
    const scenario = drawScenario(595_521_491)
    expect(scenario.volunteers.filter(({ cpuPercent }) => cpuPercent === 1)).toHaveLength(4)
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-14 wait for no audit that only overloaded slow volunteers could take', async () => {
    const tasks = Array.from({ length: 20 }, (_, id) => ({
      id,
      cpuTime: 2 * MINUTE,
      memoryBytes: MIB,
      crashes: false,
    }))
    const job = { at: 0, tasks, timeLimit: 8 * HOUR, f: 0, assurance: 'audited', refereeBudget: 100 } as const
    await run([{ slots: 4 }, SLOW, SLOW], [], { jobs: [job], tick: 20 * SECOND, deadline: HOUR })
  })

  it('CMP-19 end a failed task without waiting for volunteers to reconnect after an outage', async () => {
    const jump = {
      kind: 'clock-jump',
      machine: 'requester',
      at: 6 * SECOND,
      duration: HOUR,
      offset: HOUR,
    } as const
    const limits = { timeLimit: 8 * SECOND, deadline: 2 * MINUTE }
    const { reports } = await run(times(3, FAST), [SECOND, HOUR], { ...limits, faults: [jump] })
    expect(reports.map(({ state }) => state)).toEqual(['accepted', 'undecidable'])
  })

  it('CMP-15 end a task that exceeds its limit without waiting for slow volunteers', async () => {
    const options = { f: 0, tick: 20 * SECOND, timeLimit: 8 * MINUTE }
    const { reports } = await run(
      [FAST, FAST, { ...SLOW, slots: 64 }, SLOW],
      [MINUTE, MINUTE, 10 * HOUR],
      options,
    )
    expect(reports[2]?.failure?.cause).toBe('time')
  })

  it('CMP-15 end such a task although a replica waits behind a slow volunteer’s other task', async () => {
    const scenario = { ...drawScenario(1_587_785_489), deadline: HOUR }
    expect(scenario.volunteers.filter(({ cpuPercent }) => cpuPercent === 1)).toHaveLength(3)
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-15 end such a task although some volunteers refuse every lease', async () => {
    const refusers = times(5, { slots: 1, cheats: ['refuser'] })
    const { reports } = await run([FAST, ...refusers], [HOUR], {
      f: 0,
      timeLimit: 8 * SECOND,
      deadline: 5 * MINUTE,
    })
    expect(reports[0]?.failure?.cause).toBe('time')
  })

  it('CMP-15 end a failing task although a liar has answered it and a volunteer has left', async () => {
    const volunteers = [...times(4, FAST), { slots: 4, cheats: ['liar'] } as const]
    const faults = [{ kind: 'kill', machine: 0, at: 3 * SECOND, duration: Number.POSITIVE_INFINITY }] as const
    await run(volunteers, [SECOND, SECOND, HOUR, SECOND], {
      timeLimit: 8 * SECOND,
      faults,
      deadline: 5 * MINUTE,
    })
  })

  it('CMP-15 end a job’s only task that fails, although a liar has answered it and no node has a record', async () => {
    const volunteers = [{ slots: 1, cheats: ['liar'] } as const, ...times(4, FAST)].map((one, index) => ({
      ...one,
      joinsAt: index === 0 ? 0 : MINUTE,
    }))
    const faults = [{ kind: 'kill', machine: 1, at: 2 * MINUTE, duration: Number.POSITIVE_INFINITY }] as const
    const options = { volunteers, faults, tick: 20 * SECOND, timeLimit: 8 * MINUTE }
    const { reports } = await run([], [10 * HOUR], options)
    expect(reports[0]?.failure?.cause).toBe('time')
  })

  it('CMP-15 end a failing task that liars have answered without waiting for a slow volunteer', async () => {
    const liars = times(2, { slots: 1, cheats: ['liar'] }).map((liar) => ({ ...liar, joinsAt: 0 }))
    const honest = [...times(3, FAST), SLOW].map((one) => ({ ...one, joinsAt: MINUTE }))
    await run([], [10 * HOUR], {
      volunteers: [...liars, ...honest],
      tick: 20 * SECOND,
      timeLimit: 8 * MINUTE,
      deadline: 35 * MINUTE,
    })
  })

  it.for([
    ['is slow', SLOW],
    ['ignores the time limit', { slots: 1, cheats: ['silent'] }],
  ] as const)(
    'CMP-15 soon end a job’s only task that crashes, although a volunteer %s',
    async ([, other]) => {
      const tasks = [{ id: 0, cpuTime: 2 * MINUTE, memoryBytes: MIB, crashes: true }]
      const jobs = [{ at: 0, tasks, timeLimit: 8 * MINUTE, f: 0, assurance: 'strict' }] as const
      const { reports } = await run([FAST, other], [], { jobs, tick: 20 * SECOND, deadline: 40 * MINUTE })
      expect(reports[0]?.failure?.code).toBe('fault/child-died')
    },
  )

  it('CMP-15 end a crashing task although liars have used up the referee’s budget', async () => {
    const scenario = { ...drawScenario(330_776_182), deadline: HOUR }
    expect(scenario.jobs[0]?.tasks.some(({ crashes }) => crashes)).toBe(true)
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-15 end a failing task without waiting for a volunteer that was removed', async () => {
    const scenario = drawScenario(1_602_999_245)
    expect(scenario.admission?.outsiders.some(({ kind }) => kind === 'removed')).toBe(true)
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-14 back up a slow volunteer that has resumed from a checkpoint', async () => {
    const volunteers = [
      { ...FAST, joinsAt: 0 },
      { ...SLOW, joinsAt: MINUTE },
      { ...FAST, joinsAt: 3 * HOUR },
    ]
    const faults = [
      { kind: 'shutdown', machine: 0, at: 2 * HOUR, duration: Number.POSITIVE_INFINITY },
    ] as const
    await run([], [3 * HOUR], { f: 0, volunteers, faults, tick: MINUTE, deadline: 5 * HOUR })
  })

  it('CMP-14 back up no replica that is as quick as the others, when all machines are overloaded', async () => {
    const scenario = drawScenario(307_495_064)
    expect(scenario.profile).toBe('overload')
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-19 end failing tasks whose last replicas left with their volunteers', async () => {
    const scenario = drawRun(51_163_520)
    expect(scenario.faults.map(({ kind }) => kind)).toEqual(['shutdown', 'shutdown'])
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-19 keep a newcomer busy in an adaptive job while long tasks occupy all others', async () => {
    const scenario = drawRun(900_000_238)
    expect(scenario.jobs[0]?.assurance).toBe('adaptive')
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-14 give no backup to a machine that has just been as short of CPU', async () => {
    const scenario = drawScenario(1_788_640_463)
    expect(scenario.profile).toBe('overload')
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-15 ask a busy party of a dispute ever more rarely', async () => {
    const scenario = drawScenario(307_495_659)
    expect(scenario.volunteers.some(({ cheats }) => cheats?.includes('poisoner'))).toBe(true)
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-15 end a disputed task that only a withholder is left for', async () => {
    const scenario = drawScenario(1_435_338_018)
    expect(scenario.volunteers.some(({ cheats }) => cheats?.includes('withholder'))).toBe(true)
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-15 let three volunteers outvote the only liar, although it has used up the referee’s budget', async () => {
    const scenario = drawScenario(1_479_821_135)
    expect(scenario.volunteers.filter(({ cheats }) => cheats?.includes('liar'))).toHaveLength(1)
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-15 soon give up an audit whose result is always withheld with an excuse', async () => {
    const scenario = drawScenario(1_788_639_180)
    expect(scenario.volunteers.some(({ cheats }) => cheats?.includes('withholder'))).toBe(true)
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-15 end a disputed task that only ever new identities take, and never return', async () => {
    const scenario = drawScenario(1_435_338_018)
    const staller = { slots: 1, cheats: ['silent', 'renamer'], joinsAt: 400 * SECOND } as const
    const { world, jobs } = await runScenario({
      ...scenario,
      volunteers: [...scenario.volunteers, staller],
      deadline: 16 * HOUR,
    })
    expect(world.violation?.message).toBeUndefined()
    // The third task exceeds its time limit.
    expect(jobs[0]?.end?.report.tasks.filter(({ state }) => state !== 'accepted')).toMatchObject([
      { index: 2 },
    ])
  })

  it('CMP-15 give up an audit that only such identities take', async () => {
    const tasks = Array.from({ length: 12 }, (_, id) => ({
      id,
      cpuTime: SECOND,
      memoryBytes: MIB,
      crashes: false,
    }))
    const job = {
      at: 0,
      tasks,
      timeLimit: 8 * SECOND,
      f: 0,
      assurance: 'audited',
      refereeBudget: 100,
    } as const
    const stallers = times(3, { slots: 4, cheats: ['silent', 'renamer'] })
    await run([{ slots: 4 }, ...stallers], [], { jobs: [job], deadline: 10 * MINUTE })
  })

  it('CMP-14 give new tasks to untrusted volunteers whose answers wait for slow auditors', async () => {
    const scenario = drawScenario(839_676_470)
    expect(scenario.jobs[0]?.assurance).toBe('adaptive')
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-14 replace the lost replicas of a task that the referee has audited early', async () => {
    const scenario = drawScenario(1_406_129_327)
    expect(scenario.jobs[0]?.refereeBudget).toBe(100)
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-2 keep their timeouts after the requester’s clock was an hour ahead', async () => {
    const jump = {
      kind: 'clock-jump',
      machine: 'requester',
      at: 3 * SECOND,
      duration: SECOND,
      offset: HOUR,
    } as const
    await run([FAST, FAST, FAST], [SECOND, HOUR], {
      timeLimit: 8 * SECOND,
      faults: [jump],
      deadline: 15 * MINUTE,
    })
  })

  it('CMP-1 run a job that was submitted while the requester’s clock was hours ahead', async () => {
    const faults = [
      { kind: 'clock-jump', machine: 'requester', at: 0, duration: MINUTE, offset: 14 * HOUR },
    ] as const
    const tasks = [{ id: 0, cpuTime: SECOND, memoryBytes: MIB, crashes: false }]
    const jobs = [{ at: SECOND, tasks, timeLimit: HOUR, f: 0, assurance: 'strict' }] as const
    await run([FAST], [], { jobs, faults, deadline: 5 * MINUTE })
  })

  it('CMP-4 do not call a task failed because a volunteer’s disk is full', async () => {
    const full = { kind: 'full-disk', machine: 0, at: SECOND / 2, duration: 2 * MINUTE } as const
    const { reports } = await run([FAST], [SECOND], { f: 0, faults: [full] })
    expect(reports[0]?.state).toBe('accepted')
  })

  it('CMP-13 do not run a task again after a restart, if it finished while the disk was full', async () => {
    const faults = [
      { kind: 'full-disk', machine: 0, at: 4 * MINUTE, duration: 2 * MINUTE },
      { kind: 'shutdown', machine: 0, at: 8 * MINUTE, duration: MINUTE },
    ] as const
    await run([{ slots: 2 }], [5 * MINUTE, 15 * MINUTE], { f: 0, tick: 20 * SECOND, faults })
  })

  it('CMP-4 report a task that fails just after its volunteer has woken up', async () => {
    const tasks = [{ id: 0, cpuTime: 2 * MINUTE, memoryBytes: MIB, crashes: true }]
    const sleep = { kind: 'sleep', machine: 0, at: MINUTE, duration: HOUR, beforeTaskEnd: 100 } as const
    const jobs = [{ at: 0, tasks, timeLimit: 8 * MINUTE, f: 0, assurance: 'strict' }] as const
    await run([FAST], [], { tick: 20 * SECOND, jobs, faults: [sleep], deadline: HOUR + 6 * MINUTE })
  })

  it('CMP-2 end the leases that an idle volunteer never received, although it repeats its offers', async () => {
    const scenario = drawScenario(1_882_281_362)
    expect(scenario.faults.map(({ kind }) => kind)).toContain('shutdown')
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-13 do not run a finished task again for a delayed copy of its assignment', async () => {
    const scenario = drawScenario(391_082_974)
    expect(scenario.faults.map(({ kind }) => kind)).toContain('partition')
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-2 replace a volunteer that left while the requester’s disk was full', async () => {
    const faults = [
      { kind: 'full-disk', machine: 'requester', at: 3 * SECOND, duration: MINUTE },
      { kind: 'kill', machine: 0, at: 4 * SECOND, duration: Number.POSITIVE_INFINITY },
    ] as const
    await run([FAST, FAST], [20 * SECOND, 20 * SECOND], { f: 0, faults, deadline: 3 * MINUTE })
  })

  it('log a requester’s full disk once, not at every attempt to write', async () => {
    const tasks = [{ id: 0, cpuTime: 20 * SECOND, memoryBytes: 20 * MIB, crashes: false }]
    const events: string[] = []
    const scenario: Scenario = {
      seed: 1,
      jobs: [{ at: 0, tasks, timeLimit: HOUR, f: 0, assurance: 'strict' }],
      volunteers: [{ ...FAST, joinsAt: 0 }],
      faults: [{ kind: 'full-disk', machine: 'requester', at: 3 * SECOND, duration: MINUTE }],
      deadline: HOUR,
    }
    await runScenario(scenario, { onEvent: (line) => events.push(line) })
    expect(events.filter((line) => line.includes('the journal could not be written'))).toHaveLength(1)
  })

  it('CMP-15 end no task while only new identities are online, after the referee has refuted them', async () => {
    const liars = times(15, { slots: 1, cheats: ['patient-failure'] }).map((liar) => ({
      ...liar,
      joinsAt: 0,
    }))
    const volunteers = [...liars, ...times(3, FAST).map((honest) => ({ ...honest, joinsAt: 3 * HOUR }))]
    const options = { volunteers, tick: MINUTE, timeLimit: 8 * MINUTE, deadline: 5 * HOUR }
    await run([], Array(5).fill(2 * MINUTE), options)
  })

  it('CMP-15 end no task that one volunteer has completed because another claims a lower limit', async () => {
    const scenario = drawScenario(409_115_899)
    expect(scenario.volunteers.some(({ cheats }) => cheats?.includes('refuser'))).toBe(true)
    expect((await runScenario(scenario)).world.violation?.message).toBeUndefined()
  })

  it('CMP-15 wait a day for an absent newcomer, after the referee has refuted the only volunteer left', async () => {
    const volunteers = [
      { ...FAST, joinsAt: 0 },
      { slots: 1, cheats: ['false-failure'], joinsAt: HOUR },
    ] as const
    const faults = [{ kind: 'shutdown', machine: 0, at: HOUR, duration: 24 * HOUR }] as const
    await run([], Array(8).fill(2 * HOUR), {
      f: 0,
      volunteers,
      faults,
      tick: 20 * MINUTE,
      deadline: 60 * HOUR,
    })
  })

  it('CMP-15 prefer an idle newcomer to volunteers that have withheld a result', async () => {
    const withholders = times(2, { slots: 1, cheats: ['withholder'] }).map((one) => ({ ...one, joinsAt: 0 }))
    const volunteers = [{ ...FAST, joinsAt: MINUTE / 2 }, ...withholders]
    for (const seed of [1, 2, 3, 4]) {
      const { leases } = await run([], [2 * MINUTE], { seed, f: 0, tick: 20 * SECOND, volunteers })
      expect(leases).toBeLessThanOrEqual(volunteers.length)
    }
  })

  it('CMP-14 do not multiply queued audits because cheaters are idle', async () => {
    const cheaters = [
      ...times(2, { slots: 1, cheats: ['colluder'] }),
      { slots: 1, cheats: ['refuser'] } as const,
    ]
    const tasks = Array.from({ length: 48 }, (_, id) => ({
      id,
      cpuTime: HOUR,
      memoryBytes: 20 * MIB,
      crashes: false,
    }))
    const jobs = [{ at: 0, tasks, timeLimit: 8 * HOUR, f: 1, assurance: 'audited' }] as const
    // After collusion, a result needs three computations.
    await run([...times(8, FAST), ...cheaters], [], {
      seed: 2,
      jobs,
      tick: 20 * MINUTE,
      deadline: 48 * HOUR,
      maxWork: 3.8,
    })
  })

  it('CMP-15 offer ever fewer leases to volunteers that refuse them all', async () => {
    const refusers = times(5, { slots: 1, cheats: ['refuser'] })
    const { leases } = await run([FAST, ...refusers], Array(6).fill(30 * SECOND), { f: 0 })
    expect(leases).toBeLessThan(150)
  })
})
