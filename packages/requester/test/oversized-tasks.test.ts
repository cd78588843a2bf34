import { describe, expect, it } from 'vitest'
import { countVolunteers } from '../src/coordinator/leases/volunteers.ts'
import { DEFAULT_COORDINATOR_POLICY } from '../src/coordinator/state/state.ts'
import { CoordinatorDriver, type Lease } from './support/coordinator-driver.ts'

function refuse(driver: CoordinatorDriver, { lease, node }: Lease): void {
  driver.feed({ type: 'refused', node, refusals: [{ lease, code: 'consent/storage-never' }] })
}

const volunteersOf = ({ state, now }: CoordinatorDriver) => countVolunteers(state, now)

describe('a node whose consent allows too little storage for a task', () => {
  it('CON-2 is not given the task again until it offers to work under a new consent', () => {
    const driver = new CoordinatorDriver({ f: 0 })
    driver.join('a', 'v8')
    driver.now += 3000
    refuse(driver, driver.assign()[0] as Lease)
    for (let i = 0; i < 90; i++) {
      driver.now += 100
      driver.join('a', 'v8')
      expect(driver.assign()).toEqual([])
    }
    expect(volunteersOf(driver)).toMatchObject({ ready: 0, engines: {}, gone: 0, cramped: 1 })
    expect(driver.task().attempts).toMatchObject({ losses: 0, pausedUntil: 0 })
    driver.restart()
    expect(volunteersOf(driver)).toMatchObject({ ready: 0, cramped: 1 })
    // A new consent makes it eligible again.
    driver.join('a', 'v8', 'wider')
    expect(volunteersOf(driver)).toMatchObject({ ready: 1, cramped: 0 })
    expect(driver.assign()).toHaveLength(1)
  })

  it('CMP-3 is counted in the reason given for the undecidable task when no other node joins', () => {
    const driver = new CoordinatorDriver({ f: 0 })
    driver.join('a', 'v8')
    driver.now += 3000
    refuse(driver, driver.assign()[0] as Lease)
    driver.sweep(1000)
    driver.sweep(3_600_000)
    expect(driver.task().outcome).toMatchObject({
      kind: 'undecidable',
      reason: expect.stringMatching(/1 is under a consent that allows too little disk for it$/),
    })
  })

  it('CON-2 is given other tasks less and less often until it completes one', () => {
    const driver = new CoordinatorDriver({ f: 0, count: 100 })
    driver.join('a', 'v8')
    driver.now += 3000
    let refused = 0
    for (let i = 0; i < 120; i++) {
      driver.now += 500
      for (const lease of driver.assign()) {
        refuse(driver, lease)
        refused++
      }
    }
    expect(refused).toBeGreaterThan(2)
    expect(refused).toBeLessThan(12)
    driver.now += DEFAULT_COORDINATOR_POLICY.backoffCap
    driver.commit(driver.assign()[0] as Lease, 'x')
    expect(volunteersOf(driver)).toMatchObject({ ready: 1, cramped: 0 })
  })
})
