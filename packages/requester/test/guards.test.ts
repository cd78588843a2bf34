/** Rare turns of events, for which the coordinator has one guard each. `test/mutation` finds guards without a test. */
import type { LeaseId, NodeId } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import { describe, expect, it } from 'vitest'
import { isFailureEstablished } from '../src/coordinator/leases/failures.ts'
import { isLate } from '../src/coordinator/leases/lateness.ts'
import { observationForLostLease } from '../src/coordinator/state/blame.ts'
import type { OpenTask } from '../src/coordinator/state/task.ts'
import { CoordinatorDriver, type Lease, outputDigestOf } from './support/coordinator-driver.ts'
import { CORRECT_VOTE, createRefereedCampaign } from './support/refereed.ts'

function startTask() {
  const driver = new CoordinatorDriver({ f: 0, wallTime: 60 * MINUTE })
  driver.join('a')
  return { driver, lease: driver.assign()[0] as Lease }
}

describe('an honest node', () => {
  it('keeps its unrevealed answer while it is expected to reconnect', () => {
    const { driver, lease } = startTask()
    driver.commit(lease, 'right')
    driver.now += driver.state.config.policy.revealTimeout
    const withheld = expect.objectContaining({ type: 'lease-lost', reason: 'withheld' })
    expect(driver.feed({ type: 'sweep', reconnecting: new Set([lease.node]) })).not.toContainEqual(withheld)
    expect(driver.sweep(0)).toContainEqual(withheld)
  })

  it('is not blamed for a block that a starting requester does not serve yet', () => {
    const { driver, lease } = startTask()
    Object.assign(driver.state, { reconnectUntil: driver.now + MINUTE })
    driver.feed({ type: 'lost', losses: [{ ...lease, reason: 'mesh/not-found' }] })
    expect(driver.state.nodes[lease.node]).toMatchObject({ strikes: 0, inFlight: 0 })
  })

  it('is not late only because it has reported no progress', () => {
    const { driver, lease } = startTask()
    const ctx = { state: driver.state, now: driver.now + 50 * MINUTE }
    expect(isLate(ctx as never, driver.state.leases.get(lease.lease)!)).toBe(false)
  })

  it('is observed as late, absent or declining by the cause of a loss', () => {
    const reasons = ['withheld', 'disconnected', 'compute/busy', 'frozen']
    expect(reasons.map(observationForLostLease)).toEqual(['late', 'absent', 'declined', undefined])
  })
})

describe('the coordinator', () => {
  it('keeps a job on hold when its priority changes', () => {
    const { driver } = startTask()
    driver.feed({ type: 'scheduled', isHeld: true })
    driver.feed({ type: 'scheduled', priority: 5 })
    expect(driver.state).toMatchObject({ isHeld: true, priority: 5 })
  })

  it('ignores the result of a referee run that it did not request', () => {
    const driver = createRefereedCampaign('ab')
    driver.assign()
    driver.feed({ type: 'refereed', task: 0, reference: { vote: CORRECT_VOTE, engine: 'v8' }, cpuTime: 1 })
    expect(driver.task()).toMatchObject({ status: 'open', reference: null })
  })

  it('believes no report of failure once the referee has a result', () => {
    const { driver } = startTask()
    driver.join('b')
    for (const node of Object.values(driver.state.nodes)) Object.assign(node, { isOwn: true })
    const report = { code: 'fault/module' }
    const task = driver.task() as OpenTask
    Object.assign(task, {
      attempts: { ...task.attempts, failures: { a: report, b: report }, tried: { a: { failures: 4 } } },
    })
    expect(isFailureEstablished(driver.state, task)).toBe(true)
    expect(
      isFailureEstablished(driver.state, { ...task, reference: { vote: CORRECT_VOTE, engine: 'v8' } }),
    ).toBe(false)
  })

  it('PER-7 gives no task to the successor of an accused node', () => {
    const driver = new CoordinatorDriver({ f: 0 })
    driver.join('a')
    const { id, ...terms } = Object.assign(driver.state.nodes['a' as NodeId]!, { accused: true })
    driver.feed({
      ...terms,
      engine: 'v8',
      replaces: null,
      type: 'offered',
      node: 'b' as NodeId,
      predecessors: [id],
    })
    expect(driver.assign()).toEqual([])
  })

  it('PER-7 accuses a successor that joined before its predecessor was caught', () => {
    const { driver, lease } = startTask()
    driver.commit(lease, 'right')
    const { id, ...terms } = driver.state.nodes[lease.node]!
    const successor = 'b' as NodeId
    driver.feed({
      ...terms,
      engine: 'v8',
      replaces: null,
      type: 'offered',
      node: successor,
      predecessors: [id],
    })
    driver.reveal(lease, 'wrong')
    expect([driver.state.nodes[successor]?.accused, driver.assign()]).toEqual([true, []])
  })

  it('CMP-19 reports a task whose record has become inconsistent', () => {
    const { driver, lease } = startTask()
    Object.assign(driver.task(), { leases: [lease.lease, lease.lease] })
    expect(() => driver.commit(lease, 'right')).toThrow('task 0')
  })
})

describe('a dispute', () => {
  function disagree(prepare = (_: CoordinatorDriver) => {}) {
    const driver = new CoordinatorDriver({ adaptive: { secret: '00', provisional: 0 }, disputes: true })
    for (const name of 'ab') driver.join(name, 'v8', 'c0', ['disputes'])
    const leases = driver.assign()
    prepare(driver)
    driver.vote(leases, (node) => node)
    return { driver, lease: leases[0]!.lease }
  }

  it('CMP-8 is not ended by the outcome of one between other leases', () => {
    const { driver, lease } = disagree()
    const guilty = [{ lease, proof: outputDigestOf('proof') }]
    driver.feed({ type: 'disputed', task: 0, leases: [lease, 'other' as LeaseId], guilty, silent: [] })
    expect(driver.task()).toMatchObject({ dispute: { kind: 'running' } })
    expect(driver.state.accusations).toEqual([])
  })
})
