import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createAuditLog } from '@askee/audit'
import { type ControlClient, createControlClient } from '@askee/client'
import { digestOfConsentText } from '@askee/consent'
import { systemClock, systemRandom, systemTimers } from '@askee/core'
import { agentPaths, openSecrets } from '@askee/data-directory'
import { AUDIT_MIGRATIONS, createVault, openDatabase } from '@askee/store'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Agent, DEFAULT_AGENT_INIT, startAgent } from '../../../src/index.ts'

/** Enough entries that reading them all takes several hundred event loop turns. */
const ENTRIES = 1_000
/**
 * How many times the test tries to get a response while the long operation runs. One try can fail by chance, when the operation
 * finishes before the response arrives.
 */
const ATTEMPTS = 5

const dataDirectory = mkdtempSync(join(tmpdir(), 'askee-long-log-'))
let agent: Agent
let client: ControlClient

/** Writes a log of several months before the agent starts. */
async function fillLog(): Promise<void> {
  const paths = agentPaths(dataDirectory)
  const secrets = await openSecrets({ provider: 'software' }, paths, systemRandom)
  const parts = { clock: systemClock, random: systemRandom, timers: systemTimers }
  const database = openDatabase(paths.audit, AUDIT_MIGRATIONS, secrets.sealing)
  const vault = await createVault({ ...parts, database, deviceKey: secrets.vaultKey.wrapping })
  const log = createAuditLog({ ...parts, database, vault }, { subjectKey: secrets.subjectKey })
  await Promise.all(
    Array.from({ length: ENTRIES }, (_, i) =>
      log.append({ action: 'consent.used', subject: `consent-${i % 9}`, outcome: 'done', content: { i } }),
    ),
  )
  vault.close()
  database.close()
  await secrets.deviceKey.close()
}

async function granted(): Promise<string> {
  const { node } = await client.status()
  const terms = {
    requester: node,
    purpose: 'a test',
    kinds: ['scientific-compute' as const],
    lifetimeMs: 3_600_000,
    cpuPercentMax: 100,
    ramMbMax: 512,
    storageGbMax: 1,
    bandwidthMbpsMax: 1000,
    maxDurationHours: 1,
    minReputation: 0,
  }
  const { id } = await client.grant({
    ...terms,
    textDigest: digestOfConsentText(await client.consentText(terms)),
  })
  return id
}

beforeAll(async () => {
  await fillLog()
  agent = await startAgent({
    ...DEFAULT_AGENT_INIT,
    dataDirectory,
    listen: ['/ip4/127.0.0.1/tcp/0'],
    network: 'local',
    executor: 'portable',
    localDiscovery: 'off',
    logLevel: 'silent',
  })
  client = createControlClient(agent.socket)
})
afterAll(async () => {
  await agent?.stop()
  rmSync(dataDirectory, { recursive: true, force: true })
})

describe('an agent with a long log', () => {
  // Agent and client share one event loop, so an operation that blocked it would be answered first.
  it.each<[string, () => Promise<unknown>]>([
    ['verifies the log', () => client.verifyAudit()],
    ['checks the log for compliance', () => client.auditCompliance({ profiles: ['hipaa'], region: 'EU' })],
    ['exports the log', () => client.exportAudit({ reason: 'a test' })],
  ])('CON-5 handles status and revoke requests while it %s', async (_, work) => {
    const inBetween = async (ask: () => Promise<unknown>): Promise<boolean> => {
      let isOver = false
      const working = work().then(() => {
        isOver = true
      })
      await ask()
      const answeredBefore = !isOver
      await working
      return answeredBefore
    }
    let answered = false
    let revoked = false
    for (let attempt = 0; attempt < ATTEMPTS && !(answered && revoked); attempt++) {
      const consent = await granted()
      answered ||= await inBetween(() => client.status())
      revoked ||= await inBetween(() => client.revoke(consent, 'a test'))
    }
    expect({ answered, revoked }).toEqual({ answered: true, revoked: true })
  })

  it('STO-2 can be stopped in the middle of a log verification', async () => {
    // Verify repeatedly, so that the stop always interrupts a verification.
    const verifying = async (): Promise<never> => {
      for (;;) await client.verifyAudit()
    }
    const working = expect(verifying()).rejects.toThrow()
    await client.status()
    await agent.stop()
    await working
  })
})
