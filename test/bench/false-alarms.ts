/** Prints how often the anomaly monitor demotes honest nodes and attacked ones. */
import { type BehavioralEvent, createBehaviorMonitor } from '@askee/behavior/monitor'
import { errorCode, getOrInsert } from '@askee/core'
import { DAY, HOUR, MIB, MINUTE, SECOND } from '@askee/core/units'
import {
  generateEvents,
  PASSWORD_GUESSING,
  SHOP_TRAFFIC,
  START_TIME,
  type TrafficPattern,
} from '../../packages/behavior/test/events.ts'
import { followHabits, repeatFault } from '../../packages/simulator/src/mesh/habits.ts'
import { SimulatedRequester } from '../../packages/simulator/src/mesh/requester.ts'
import { SimulatedVolunteer } from '../../packages/simulator/src/mesh/volunteer.ts'
import { World } from '../../packages/simulator/src/mesh/world.ts'

const SPAN = 3 * DAY
const PROJECTS = 4
const VOLUNTEERS = 8
const SITES = 100

/** Runs the product's requester and workers with owners and faults, and returns what each node received from each partner. */
async function recordProject(seed: number): Promise<BehavioralEvent[][]> {
  const world = new World({ seed, tick: 20 * SECOND })
  const { random, time } = world
  const requester = new SimulatedRequester(world)
  const traces = new Map<string, BehavioralEvent[]>()
  const createMesh = requester.network.createMesh.bind(requester.network)
  requester.network.createMesh = (...args) => {
    const mesh = createMesh(...args)
    const request = mesh.request.bind(mesh)
    mesh.request = (to, type, ...rest) => {
      const record = (failed: boolean): void => {
        const event = { agent: 'node', type, at: time.now() }
        getOrInsert(traces, mesh.self + to, () => []).push({ ...event, failed: false })
        getOrInsert(traces, to + mesh.self, () => []).push({ ...event, failed })
      }
      const response = request(to, type, ...rest)
      response.then(
        () => record(false),
        (error) => errorCode(error) === 'mesh/refused' && record(true),
      )
      return response
    }
    return mesh
  }
  const volunteers = Array.from({ length: VOLUNTEERS }, (_, index) => {
    const volunteer = new SimulatedVolunteer(requester, `v${index}`, { slots: 1 + (index % 2) })
    followHabits(world, volunteer, { index, faultsEnd: SPAN, massRevocationAt: SPAN / 2 })
    return volunteer
  })
  const machines = [requester, ...volunteers]
  for (const machine of machines) repeatFault(world, SPAN, 2 * DAY, () => [machine.fillDisk(), HOUR])
  repeatFault(world, SPAN, DAY, () => [requester.kill(), MINUTE])
  requester.switchOn()
  let id = 0
  while (world.elapsed < SPAN && world.violation === undefined) {
    const [length, cpuTime] = random.happens(0.5) ? [100, MINUTE] : [10, 30 * MINUTE]
    const tasks = Array.from({ length }, () => ({ id: id++, cpuTime, memoryBytes: 64 * MIB, crashes: false }))
    requester.submit({ tasks, timeLimit: 4 * cpuTime, f: 1, assurance: 'strict' })
    await world.advance(Math.min(SPAN - world.elapsed, Math.ceil(random.wait(12 * HOUR))))
  }
  for (const machine of machines) machine.dispose()
  if (world.violation !== undefined) throw new Error(`seed ${seed}: ${world.violation.message}`)
  return [...traces.values()]
}

/** Sites with a daily cycle and 1 to 10 events a minute at their peak, and an hour of other traffic on the third day. */
function* generateSites(incident: (usual: TrafficPattern) => TrafficPattern[]): Generator<BehavioralEvent[]> {
  for (let seed = 1; seed <= SITES; seed++) {
    const usual = (at: number) => ({
      ...SHOP_TRAFFIC,
      perMinute: (1 + (seed % 10)) * (0.55 + 0.45 * Math.sin((2 * Math.PI * at) / DAY + seed)),
    })
    const from = START_TIME + SPAN - HOUR
    yield [
      ...generateEvents('node', START_TIME, from, usual, seed),
      ...incident(usual(from)).flatMap((pattern, i) =>
        generateEvents('node', from, from + HOUR, () => pattern, seed + (i + 1) * SITES),
      ),
    ]
  }
}

/** Prints one row. The delay is counted from the beginning of a trace's last hour. */
function report(name: string, traces: Iterable<BehavioralEvent[]>): void {
  const counts = {
    traces: 0,
    events: 0,
    failed: 0,
    'tier 2': 0,
    'score of 0.8': 0,
    demoted: 0,
    quarantined: 0,
  }
  const delays: number[] = []
  for (const events of traces) {
    const scores: number[] = []
    const monitor = createBehaviorMonitor({ onDemotion: (_agent, score) => scores.push(score) })
    for (const event of events) monitor.record(event)
    const profile = monitor.profiles()[0]!
    let tier = 1
    for (let now = profile.first; now <= profile.last + 5 * MINUTE; now += 5 * MINUTE) {
      const wasDemoted = scores.length > 0
      monitor.judge(now)
      tier = Math.max(tier, profile.tier)
      if (!wasDemoted && scores.length > 0) delays.push(Math.round((now - profile.last + HOUR) / MINUTE))
    }
    counts.traces++
    counts.events += events.length
    counts.failed += events.filter(({ failed }) => failed).length
    counts['tier 2'] += Number(tier > 1)
    counts['score of 0.8'] += Number(tier === 3)
    counts.demoted += Number(scores.length > 0)
    counts.quarantined += Number(scores.some((score) => score > 0.95))
  }
  delays.sort((a, b) => a - b)
  const minutes = { 'median minutes': delays[delays.length >> 1], 'worst minutes': delays.at(-1) }
  process.stdout.write(`${name}: ${JSON.stringify({ ...counts, ...minutes })}\n`)
}

report(
  'ordinary sites',
  generateSites((usual) => [usual]),
)
report(
  'rush of visitors',
  generateSites((usual) => [usual, { perMinute: 200, types: { page_view: 97, share: 2, login_failed: 1 } }]),
)
report(
  'outage',
  generateSites((usual) => [{ ...usual, types: { request_failed: 1 } }]),
)
report(
  'crawler on dead links',
  generateSites((usual) => [usual, { perMinute: 60, types: { page_view: 70, request_failed: 30 } }]),
)
report(
  'password guessing',
  generateSites((usual) => [usual, PASSWORD_GUESSING]),
)
report(
  'slow password guessing',
  generateSites((usual) => [usual, { ...PASSWORD_GUESSING, perMinute: 5 }]),
)

const partners: BehavioralEvent[][] = []
for (let seed = 1; seed <= PROJECTS; seed++) partners.push(...(await recordProject(seed)))
report('honest partners', partners)
const flood = { perMinute: 240, types: { offer: 30, assign_failed: 70 } }
report(
  'flooding partners',
  partners.map((events, seed) => {
    const { at } = events.at(-1)!
    return [...events, ...generateEvents('node', at, at + HOUR, () => flood, seed)]
  }),
)
