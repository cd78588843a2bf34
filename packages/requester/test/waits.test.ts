import { VOLUNTEER_MEMORY_LIMIT_CODE } from '@askee/compute-protocol/failure-codes'
import type { NodeId } from '@askee/core'
import { expect, it } from 'vitest'
import type { CoordinatorConfig } from '../src/coordinator/state/state.ts'
import { explainCampaign } from '../src/coordinator/waits/explain.ts'
import type { Surroundings } from '../src/coordinator/waits/reasons.ts'
import { CoordinatorDriver, type Lease } from './support/coordinator-driver.ts'
import { commitAndReveal, createRefereedCampaign, finishRefereeRun } from './support/refereed.ts'

const NOTHING: Surroundings = {
  hasStorageProblem: false,
  turnedAway: new Map(),
  transferring: new Set(),
  inOtherJobs: new Set(),
  inThisJob: new Set(),
  refereeWaitOf: () => 'referee',
}

function start(config: Partial<CoordinatorConfig>, ...nodes: string[]) {
  const driver = new CoordinatorDriver({ assurance: 'audited', ...config })
  for (const node of nodes) driver.join(node, 'v8')
  driver.sweep(5000)
  const leases = driver.assign()
  return { driver, leases, first: leases[0] as Lease }
}

/** Returns the number of tasks by reason and each node's reason, and checks that the state has not changed. */
function explain({ state, now }: CoordinatorDriver, outside: Partial<Surroundings> = {}, maxTests = 1000) {
  const snapshot = () => JSON.stringify([state, [...state.leases.values()], [...state.retry]])
  const before = snapshot()
  const tasks: Record<string, number> = {}
  const machines: Record<string, string> = {}
  explainCampaign(state, { type: 'assign', now, entropy: '' }, { ...NOTHING, ...outside }, maxTests, {
    onTasks(_, count, { reason }) {
      tasks[reason] = (tasks[reason] ?? 0) + count
    },
    onMachine(node, { reason }) {
      machines[node] = reason
    },
  })
  expect(snapshot()).toBe(before)
  return [tasks, machines]
}

it.for([
  [{ f: 0 }, { computing: 2, cpu: 3 }, 'computing'],
  [{ minReputation: 2 }, { 'no-machine': 5 }, 'low-reputation'],
  [{ engines: 'diverse' }, { engine: 5 }, 'same-engine'],
] as const)('CMP-22 explains a job with %o on one machine', ([config, tasks, a]) => {
  expect(explain(start({ count: 5, ...config }, 'a').driver)).toEqual([tasks, { a }])
})

it('CMP-22 a held job waits for its release', () => {
  const { driver } = start({ count: 3 })
  driver.feed({ type: 'scheduled', isHeld: true })
  driver.join('a')
  expect(explain(driver)).toEqual([{ held: 3 }, { a: 'no-task' }])
})

it('CMP-22 an answer needs a machine of another site', () => {
  const { driver, first } = start({}, 'site/1')
  driver.commit(first, 'x')
  driver.join('site/2')
  driver.sweep(1000)
  expect(explain(driver)).toEqual([
    { 'another-machine': 1 },
    { 'site/1': 'has-replica', 'site/2': 'same-site' },
  ])
  expect(explain(driver, {}, 0)[0]).toEqual({ 'another-machine': 1 })
  driver.join('b')
  expect(explain(driver)).toMatchObject([{ 'next-step': 1 }, { b: 'next-step' }])
})

it('CMP-22 a fast machine waits for a partner', () => {
  const { driver, leases } = start({ count: 5 }, 'a', 'b')
  for (const lease of leases) if (lease.node === 'a') driver.commit(lease, 'x')
  expect(driver.assign()).toEqual([])
  expect(explain(driver)).toEqual([
    { computing: 2, cpu: 3 },
    { a: 'no-partner', b: 'computing' },
  ])
})

it.for([
  ['frozen', 'frozen', 'frozen'],
  [VOLUNTEER_MEMORY_LIMIT_CODE, 'no-machine', 'consent-too-small'],
] as const)('CMP-22 explains a task whose lease ended with %s', ([reason, ofTask, a]) => {
  const { driver, first } = start({ f: 0 }, 'a')
  driver.feed({ type: 'lost', losses: [{ ...first, reason }] })
  driver.sweep(5000)
  expect(explain(driver)).toEqual([{ [ofTask]: 1 }, { a }])
})

it('CMP-22 distinguishes an input transfer from a result that cannot be stored', () => {
  const { driver, first } = start({ f: 0 }, 'a')
  expect(explain(driver, { transferring: new Set(['a' as NodeId]) })).toEqual([
    { transfer: 1 },
    { a: 'transfer' },
  ])
  driver.commit(first, 'x')
  expect(explain(driver, { hasStorageProblem: true })[0]).toEqual({ storage: 1 })
})

it("CMP-22 keeps a faulty site's only host from running far ahead of the referee, and explains that", () => {
  const driver = createRefereedCampaign('', { assurance: 'audited', count: 300 })
  const [stopped, own] = [new Set(['site/1@h' as NodeId]), new Set(['site/2@h' as NodeId])]
  for (const node of [...stopped, ...own]) driver.join(node)
  const assign = () =>
    driver
      .feed({ type: 'assign', entropy: `${driver.now}`, own, stopped })
      .filter((one) => one.type === 'assign')
  for (let leases = assign(); leases.length > 0; leases = assign()) commitAndReveal(driver, leases)
  expect(explain(driver)[0]).toEqual({ referee: 1, 'referee-queue': 255, confirmation: 44 })
  finishRefereeRun(driver)
  expect(assign()).not.toEqual([])
})
