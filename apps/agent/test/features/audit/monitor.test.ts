import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createAuditLog, signCheckpoint, verifyForkEvidence } from '@askee/audit'
import type { WorkRequest } from '@askee/consent'
import { grantForTest, testRegistry } from '@askee/consent/testing'
import { encode, silentLogger, startAll, systemRandom } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import {
  AUDIT_MIGRATIONS,
  CONSENT_MIGRATIONS,
  closeWhenSynced,
  createVault,
  openDatabase,
  WITNESS_MIGRATIONS,
} from '@askee/store'
import { afterEach, describe, expect, it } from 'vitest'
import { type AuditAlert, createAuditMonitor } from '../../../src/features/audit/monitor.ts'

const cleanup: (() => unknown)[] = []
afterEach(async () => {
  for (const clean of cleanup.splice(0).reverse()) await clean()
})

const time = new VirtualTime()
const parts = { clock: time, timers: time, random: systemRandom, logger: silentLogger }
const PLAIN = { wrap: async (secret: Uint8Array) => secret, unwrap: async (wrapped: Uint8Array) => wrapped }
const requester = createIdentity(systemRandom)
const QUESTION: WorkRequest = {
  requester: requester.id,
  kind: 'scientific-compute',
  purpose: 'tests',
  memoryBytes: 1024,
  durationMs: 1000,
  requesterReputation: 1,
}

/** A node with its own databases on an in-memory mesh, wired as in the agent. */
async function nodeOn(network: ReturnType<typeof createMemoryMeshNetwork>) {
  const folder = mkdtempSync(join(tmpdir(), 'askee-watch-'))
  const sealing = { key: systemRandom.bytes(32) }
  const [database, witnessDatabase, consentsDatabase] = [
    openDatabase(join(folder, 'audit.db'), AUDIT_MIGRATIONS, sealing),
    openDatabase(join(folder, 'witness.db'), WITNESS_MIGRATIONS, sealing),
    openDatabase(join(folder, 'consents.db'), CONSENT_MIGRATIONS, sealing),
  ] as const
  cleanup.push(() => rmSync(folder, { recursive: true, force: true }))
  for (const one of [database, witnessDatabase, consentsDatabase]) cleanup.push(() => closeWhenSynced(one))
  const vault = await createVault({ ...parts, database, deviceKey: PLAIN })
  const log = createAuditLog({ ...parts, database, vault }, { subjectKey: new Uint8Array(32) })
  const identity = createIdentity(systemRandom)
  const { registry: consents, volunteer: owner } = testRegistry(identity.id, {
    clock: time,
    database: consentsDatabase,
  })
  const mesh = network.node(identity.id, { topics: new Map() })
  const databases = { database, witnessDatabase, consentsDatabase }
  const open = () => createAuditMonitor({ ...parts, ...databases, log, consents, identity, owner, mesh })
  const watch = await open()
  const start = async () => cleanup.push(await startAll([mesh, ...watch.parts]))
  return { identity, consents, watch, log, database, start, reopen: open }
}

describe('the consent gate of a node with a witnessed log', () => {
  it('STO-1 CON-1 CMP-13 blocks new work before the start-up check for a rollback has passed, and all work after a peer proves that the log was forked', async () => {
    const network = createMemoryMeshNetwork(parts)
    const [node, peer] = [await nodeOn(network), await nodeOn(network)]
    const { id } = grantForTest(node.consents, requester.id)
    const gate = node.watch.gate(node.consents)
    const closed = expect.objectContaining({ code: 'consent/suspended' })
    const isOpen = () => gate.covering(QUESTION) !== undefined
    await peer.start()
    expect(isOpen()).toBe(false)
    // Stored tasks continue.
    expect(gate.check(id, QUESTION).resources).toBeDefined()
    await node.start()
    await time.until(isOpen)
    expect(gate.check(id, QUESTION).resources).toBeDefined()

    const news: AuditAlert[] = []
    cleanup.push(node.watch.onAlert((one) => news.push(one)))
    const noteOf = (fill: number): string => {
      const { log } = node.watch.beginnings.current()
      return signCheckpoint(node.identity, {
        log,
        size: 3,
        root: new Uint8Array(32).fill(fill),
        extensions: [],
      })
    }
    const proof = verifyForkEvidence(encode({ v: 1, kind: 'fork', kept: noteOf(1), received: noteOf(2) }))
    expect(peer.watch.evidence.add(proof, peer.identity.id)).toBe('new')
    await time.until(() => node.watch.health.isHeld())
    expect(news.map(({ type }) => type).sort()).toEqual(['audit-alarm', 'audit-evidence'])
    expect(node.watch.health.alarms()).toMatchObject([{ code: 'audit/convicted', witness: peer.identity.id }])
    expect(() => gate.check(id, QUESTION)).toThrow(closed)
    expect(isOpen()).toBe(false)
    expect(gate.hasEnded(id)).toBe(false)

    // An unknown consent is reported as unknown, even while an alarm is open.
    expect(() => gate.check('unknown', QUESTION)).toThrow(
      expect.objectContaining({ code: 'consent/unknown' }),
    )
    await node.watch.health.accept('a stolen key')
    expect(isOpen()).toBe(true)
  })

  it('AUD-1 CON-1 still blocks work if the node crashed after it stored fork evidence but before it raised the alarm', async () => {
    const node = await nodeOn(createMemoryMeshNetwork(parts))
    const { log } = node.watch.beginnings.current()
    const noteOf = (fill: number): string =>
      signCheckpoint(node.identity, { log, size: 3, root: new Uint8Array(32).fill(fill), extensions: [] })
    const proof = verifyForkEvidence(encode({ v: 1, kind: 'fork', kept: noteOf(1), received: noteOf(2) }))
    // The proof is stored but the alarm is not, and then the process dies.
    node.database.pragma('query_only = 1')
    node.watch.evidence.add(proof, requester.id)
    expect(node.watch.health.isHeld()).toBe(true)
    node.database.pragma('query_only = 0')
    for (let start = 0; start < 2; start++) {
      const { health } = await node.reopen()
      expect(health.alarms()).toMatchObject([{ code: 'audit/convicted', witness: requester.id }])
    }
    expect(node.database.prepare('SELECT count(*) FROM audit_alarms').pluck().get()).toBe(1)
    // An alarm that the user accepted is not raised again at the next start.
    const watch = await node.reopen()
    await watch.health.accept('a stolen key')
    expect((await node.reopen()).health.alarms()).toEqual([])
  })
})
