import type { NodeId } from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import { describe, expect, it } from 'vitest'
import type { CoordinatorConfig } from '../src/coordinator/state/state.ts'
import { MIN_LATENESS } from '../src/coordinator/state/timing.ts'
import { BufferedDriver } from './support/buffered-driver.ts'
import type { Lease } from './support/coordinator-driver.ts'

const REFEREE = { secret: 's', share: 0 }
const AUDITED = { assurance: 'audited', referee: REFEREE }
const ADAPTIVE = { adaptive: { secret: 's', provisional: 9 }, referee: REFEREE }

/** Starts a job that tolerates one liar. The partners have no buffers, so two leases fill each of them. */
function startJob(nodes: string, partners: string, config: Partial<CoordinatorConfig>): BufferedDriver {
  const driver = new BufferedDriver(nodes, { f: 1, count: 8, ...config })
  for (const name of partners) driver.arrive(name, ['long-tasks'])
  driver.round(MINUTE)
  return driver
}

/** Adds the node `a`, which has earned a buffer and holds no lease. */
function addIdleNode(driver: BufferedDriver): void {
  driver.arrive('a')
  Object.assign(driver.state.nodes['a' as NodeId] ?? {}, { bufferLimit: 8 })
}

function giveRecord({ state }: BufferedDriver, name: string): void {
  Object.assign(state.nodes[name as NodeId] ?? {}, { verified: 5 })
}

describe('a node whose answers wait for a slow partner', () => {
  it('CMP-19 gets a new task after 30 seconds, if the job has no result yet', () => {
    const driver = startJob('a', 'b', AUDITED)
    driver.now += HOUR
    driver.finish(driver.held('a'))
    expect(driver.round(MIN_LATENESS)).toEqual([])
    expect(driver.round(1)).toMatchObject([{ node: 'a', task: 2 }])
  })

  it('CMP-19 gets a new task after 30 seconds, if it has a record', () => {
    const driver = startJob('a', 'b', AUDITED)
    driver.now += HOUR
    driver.finish([...driver.held('a'), ...driver.held('b').slice(0, 1)])
    expect([driver.task(0).status, driver.round(MIN_LATENESS)]).toEqual(['accepted', []])
    expect(driver.round(1)).toMatchObject([{ node: 'a', task: 2 }])
  })
})

describe('an idle node whose partners are busy', () => {
  it('CMP-19 starts a strict task alone once it has a record', () => {
    const driver = startJob('', 'bcd', {})
    addIdleNode(driver)
    expect(driver.round(MINUTE)).toEqual([])
    giveRecord(driver, 'a')
    expect(driver.round()).toMatchObject([{ node: 'a', task: 2 }])
  })

  it('CMP-19 starts an adaptive task alone, even without a record', () => {
    const driver = startJob('', 'bc', ADAPTIVE)
    addIdleNode(driver)
    expect(driver.round(MINUTE)).toMatchObject([{ node: 'a', task: 2 }])
  })

  it('CMP-19 takes over one of their waiting leases, although tasks are unassigned', () => {
    const driver = new BufferedDriver('bcd', { f: 1, count: 100 })
    driver.sweep(MINUTE)
    const { nextFresh } = driver.start().state
    driver.arrive('a')
    giveRecord(driver, 'a')
    const moved = driver.round(MINUTE).filter(({ task }) => task < nextFresh)
    expect(moved).toMatchObject([{ node: 'a' }])
  })
})

describe('a node on which tasks have failed', () => {
  it("CMP-19 takes over another node's waiting lease", () => {
    const driver = new BufferedDriver('', { count: 8, wallTime: MINUTE })
    driver.arrive('a', ['long-tasks'])
    for (let round = 0; round < 4; round++) {
      const leases = driver.round(1000)
      driver.now += MINUTE
      for (const lease of leases) driver.lose(lease, 'fault/wall-time')
    }
    driver.disconnect('a')
    driver.arrive('b')
    expect(driver.start().state.nextFresh).toBe(8)
    driver.arrive('a', ['long-tasks'])
    expect(driver.round(5000)).toMatchObject([{ node: 'a' }])
  })

  it('CMP-19 gets another task at once when the same task crashes again', () => {
    const driver = new BufferedDriver('', { count: 8 })
    driver.arrive('a', ['long-tasks'])
    const [crashing, other] = driver.round() as [Lease, Lease]
    driver.lose(crashing, 'fault/engine')
    driver.finish([other], 1)
    driver.lose(driver.round(1000).find(({ task }) => task === crashing.task) as Lease, 'fault/engine')
    expect(driver.round().filter(({ task }) => task !== crashing.task)).toHaveLength(1)
  })
})
