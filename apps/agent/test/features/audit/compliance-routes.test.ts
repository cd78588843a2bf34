import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createAuditExporter, createAuditLog, createRetentionService, signCheckpoint } from '@askee/audit'
import { testRegistry } from '@askee/consent/testing'
import { silentLogger, systemRandom } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { AUDIT_MIGRATIONS, createVault, openDatabase, WITNESS_MIGRATIONS } from '@askee/store'
import fastify from 'fastify'
import { expect, it } from 'vitest'
import { createComplianceHandlers } from '../../../src/features/audit/compliance-routes.ts'
import { createAuditMonitor } from '../../../src/features/audit/monitor.ts'
import { registerRoutes } from '../../../src/http/register-routes.ts'

const time = new VirtualTime()
const parts = { clock: time, timers: time, random: systemRandom, logger: silentLogger }
const PLAIN = { wrap: async (secret: Uint8Array) => secret, unwrap: async (wrapped: Uint8Array) => wrapped }

/** Serves the compliance routes over a new audit log, wired as in the agent. */
async function serveRoutes(folder: string) {
  const sealing = { key: systemRandom.bytes(32) }
  const database = openDatabase(join(folder, 'audit.db'), AUDIT_MIGRATIONS, sealing)
  const witnessDatabase = openDatabase(join(folder, 'witness.db'), WITNESS_MIGRATIONS, sealing)
  const vault = await createVault({ ...parts, database, deviceKey: PLAIN })
  const subjectKey = new Uint8Array(32)
  const log = createAuditLog({ ...parts, database, vault }, { subjectKey })
  const identity = createIdentity(systemRandom)
  const { registry: consents, volunteer: owner } = testRegistry(identity.id, { clock: time })
  const mesh = createMemoryMeshNetwork(parts).node(identity.id, { topics: new Map() })
  const stores = { database, witnessDatabase, consentsDatabase: witnessDatabase }
  const watch = await createAuditMonitor({ ...parts, ...stores, log, consents, identity, owner, mesh })
  const retention = createRetentionService({ ...parts, log, database, vault }, { subjectKey })
  const exporter = createAuditExporter({ ...parts, ...watch, log, database, identity })
  const server = fastify()
  registerRoutes(
    server,
    createComplianceHandlers({
      clock: time,
      audit: { log, database, vault, watch, exporter, retention, timers: time },
    }),
  )
  const post = async (path: string, payload: object) => {
    const { statusCode, body } = await server.inject({ method: 'POST', url: `/v1/audit/${path}`, payload })
    return { statusCode, body }
  }
  const close = async () => {
    await server.close()
    database.close()
    witnessDatabase.close()
  }
  return { identity, log, watch, post, close }
}

it('AUD-2 AUD-1 refuses to erase or purge audit content while an audit alarm is open', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-compliance-'))
  const { identity, log, watch, post, close } = await serveRoutes(folder)
  try {
    const used = await log.append({ action: 'consent.used', subject: 'bob', outcome: 'done', content: {} })
    const { health, checkpointing } = watch
    const signed = checkpointing.sign()
    const ahead = { log: signed.log, size: signed.size + 5, root: new Uint8Array(32), extensions: [] }
    health.judge(signCheckpoint(identity, ahead), createIdentity(systemRandom).id)
    for (const [path, payload] of [
      ['erasures', { subject: 'bob', reason: 'asked for' }],
      ['purge', { profile: 'gdpr', region: 'EU' }],
    ] as const) {
      const { body } = await post(path, payload)
      expect(body).toMatch(/nothing removed from the log.*askee audit accept/)
    }
    expect(log.about('bob', 9)).toEqual([used.index])
    expect(log.read(used.index).event).toMatchObject({ subject: 'bob' })
    await health.accept('it was I')
    expect(await post('erasures', { subject: 'bob', reason: 'asked for' })).toMatchObject({ statusCode: 200 })
    expect(log.read(used.index).event).toBe('erased')
  } finally {
    await close()
    rmSync(folder, { recursive: true, force: true })
  }
})
