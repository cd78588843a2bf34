import { type AuditEvent, type AuditSink, silentLogger, systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { CONSENT_MIGRATIONS, openDatabase } from '@askee/store'
import { describe, expect, it } from 'vitest'
import {
  type ConsentEntry,
  type ConsentRegistry,
  createConsentRegistry,
  type WorkRequest,
} from '../src/index.ts'
import { verifyStatusList } from '../src/revocation/status-list.ts'
import { grantForTest, testRegistry } from '../src/testing/index.ts'
import {
  nodeIdentity,
  requester,
  SAMPLE_CONSENT_TERMS,
  thrownErrorCode,
  unrelatedIdentity,
  volunteer,
} from './support.ts'

function setUp() {
  const clock = new VirtualTime()
  const database = openDatabase(':memory:', CONSENT_MIGRATIONS)
  return { clock, ...testRegistry(nodeIdentity.id, { clock, volunteer, database }) }
}

const question: WorkRequest = {
  requester: requester.id,
  kind: 'scientific-compute',
  purpose: 'counting primes',
  memoryBytes: 64 * 1_048_576,
  durationMs: 3_600_000,
  requesterReputation: 0,
}

const listOf = (registry: ConsentRegistry) => ({ uri: registry.statusUri, issuer: volunteer.id })
const placeOf = ({ claims }: ConsentEntry): number => claims?.status.index as number

describe('consent registry on a full disk', () => {
  it('CON-5 revokes all consents immediately and stores the change once there is space', () => {
    const { registry, database, volunteer: owner, clock } = setUp()
    const first = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    const second = grantForTest(registry, unrelatedIdentity.id, SAMPLE_CONSENT_TERMS)
    const ended: string[] = []
    const told: string[] = []
    registry.onEnded(({ tokens }) => ended.push(...tokens))
    registry.onRevoked(({ tokens }) => told.push(...tokens))
    database.exec(
      "CREATE TRIGGER full BEFORE UPDATE ON lives BEGIN SELECT RAISE(ABORT, 'database or disk is full'); END",
    )
    expect(thrownErrorCode(() => registry.revokeAll('stop'))).toBe('consent/not-written')
    expect(ended.sort()).toEqual([first.id, second.id].sort())
    expect(registry.covering(question)).toBeUndefined()
    expect(thrownErrorCode(() => registry.revoke(first.id, 'stop'))).toBe('consent/not-written')
    expect(thrownErrorCode(() => registry.sweep())).toBe('consent/not-written')
    // Publishing needs no write, and happens once.
    expect(told.sort()).toEqual([first.id, second.id].sort())
    expect(verifyStatusList(registry.statusList(), listOf(registry), clock.now()).at(placeOf(first))).toBe(
      'invalid',
    )
    database.exec('DROP TRIGGER full')
    expect(registry.revoke(first.id, 'stop').phase).toBe('revoked')
    registry.sweep()
    expect(told).toHaveLength(2)
    const again = testRegistry(nodeIdentity.id, { clock, volunteer: owner, database }).registry
    expect([again.show(first.id).phase, again.show(second.id).phase]).toEqual(['revoked', 'revoked'])
    for (const { id } of [first, second]) {
      expect(registry.history.entries(id).filter(({ act }) => act === 'revoked')).toHaveLength(1)
    }
  })

  it('CON-5 revokes a consent whose suspension could not be stored yet', () => {
    const { registry, database, volunteer: owner, clock } = setUp()
    const { id } = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    const told: string[] = []
    registry.onRevoked(({ tokens }) => told.push(...tokens))
    database.exec(
      "CREATE TRIGGER full BEFORE UPDATE ON lives BEGIN SELECT RAISE(ABORT, 'database or disk is full'); END",
    )
    expect(thrownErrorCode(() => registry.suspend(id, 'wait'))).toBe('consent/not-written')
    expect(thrownErrorCode(() => registry.revoke(id, 'stop'))).toBe('consent/not-written')
    expect(told).toEqual([id])
    expect(registry.show(id).phase).toBe('revoked')
    expect(thrownErrorCode(() => registry.resume(id))).not.toBe('')
    database.exec('DROP TRIGGER full')
    registry.sweep()
    expect(told).toEqual([id])
    const again = testRegistry(nodeIdentity.id, { clock, volunteer: owner, database }).registry
    expect(again.show(id).phase).toBe('revoked')
    expect(thrownErrorCode(() => again.resume(id))).toBe('consent/phase')
  })

  it('CON-5 keeps a consent revoked when an earlier, failed write of its suspension is retried', () => {
    const { registry, database, volunteer: owner, clock } = setUp()
    const { id } = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    database.exec(
      "CREATE TRIGGER full BEFORE UPDATE ON lives BEGIN SELECT RAISE(ABORT, 'database or disk is full'); END",
    )
    expect(thrownErrorCode(() => registry.suspend(id, 'wait'))).toBe('consent/not-written')
    database.exec('DROP TRIGGER full')
    registry.revokeAll('stop')
    registry.sweep()
    expect(registry.show(id).phase).toBe('revoked')
    const again = testRegistry(nodeIdentity.id, { clock, volunteer: owner, database }).registry
    expect(again.show(id).phase).toBe('revoked')
  })

  it('CON-7 retries failed writes to the audit log in order, without duplicates', async () => {
    const database = openDatabase(':memory:', CONSENT_MIGRATIONS)
    const taken: AuditEvent[] = []
    let full = true
    const audit: AuditSink = {
      async append(event) {
        if (full) throw new Error('database or disk is full')
        return { index: taken.push(event) - 1, leaf: '' }
      },
    }
    const parts = {
      database,
      clock: new VirtualTime(),
      random: systemRandom,
      logger: silentLogger,
      volunteer,
    }
    const registry = createConsentRegistry({ ...parts, audit }, { subject: nodeIdentity.id })
    const { id } = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    await registry.history.settled()
    expect(taken).toEqual([])
    full = false
    registry.sweep()
    await new Promise((resolve) => setImmediate(resolve))
    expect(taken).toHaveLength(3)
    registry.revoke(id, 'stop')
    await registry.history.settled()
    const acts = ['consent.invited', 'consent.reviewed', 'consent.granted', 'consent.revoked']
    expect(taken.map(({ action }) => action)).toEqual(acts)
    expect(registry.history.entries().every(({ receipt }) => receipt !== null)).toBe(true)
  })

  it('CON-7 still counts every task run under a consent when a transaction rolls back', () => {
    const { registry, database } = setUp()
    const { id } = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    for (let i = 0; i < 3; i++) registry.used(id, { campaign: 'folding', purpose: 'counting primes' })
    database.exec(
      "CREATE TRIGGER full BEFORE INSERT ON history WHEN new.act = 'revoked' BEGIN SELECT RAISE(ABORT, 'full'); END",
    )
    expect(thrownErrorCode(() => registry.revoke(id, 'stop'))).toBe('consent/not-written')
    database.exec('DROP TRIGGER full')
    registry.sweep()
    const uses = registry.history.entries(id).filter(({ act }) => act === 'used')
    expect(uses.reduce((sum, { content }) => sum + Number(content.tasks), 0)).toBe(3)
  })
})
