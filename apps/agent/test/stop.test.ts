import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { Server } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { silentLogger, systemRandom } from '@askee/core'
import { agentPaths, openSecrets } from '@askee/data-directory'
import { AUDIT_MIGRATIONS, openDatabase } from '@askee/store'
import { VolunteerWarnings } from '@askee/trust'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { AdmissionRegistry } from '../../../packages/requester/src/admission/registry.ts'
import { createControlServer } from '../src/http/server.ts'
import { DEFAULT_AGENT_INIT, startAgent } from '../src/index.ts'

const dataDirectory = mkdtempSync(join(tmpdir(), 'askee-stop-'))
afterAll(() => rmSync(dataDirectory, { recursive: true, force: true }))

const TERMS = {
  purpose: 'tests',
  kinds: ['scientific-compute' as const],
  lifetimeMs: 3_600_000,
  cpuPercentMax: 100,
  ramMbMax: 256,
  storageGbMax: 1,
  bandwidthMbpsMax: 10,
  maxDurationHours: 1,
  minReputation: 0,
}

const start = () =>
  startAgent({
    ...DEFAULT_AGENT_INIT,
    dataDirectory,
    listen: ['/ip4/127.0.0.1/tcp/0'],
    network: 'local',
    localDiscovery: 'off',
    executor: 'portable',
    logLevel: 'silent',
  })

describe('an agent that stops', () => {
  it('AUD-1 signs a final checkpoint that covers every log entry', async () => {
    const agent = await start()
    const client = createControlClient(agent.socket)
    // Each is appended to the log separately, in sequence.
    for (let i = 0; i < 5; i++) await client.consentText({ ...TERMS, purpose: `${i}`, requester: agent.node })
    await agent.stop()

    const paths = agentPaths(dataDirectory)
    const { sealing, deviceKey } = await openSecrets({ provider: 'software' }, paths, systemRandom)
    const database = openDatabase(paths.audit, AUDIT_MIGRATIONS, sealing)
    const count = (what: string) => database.prepare(`SELECT ${what}`).pluck().get()
    const entries = count('count(*) FROM audit_entries')
    expect(entries).toBeGreaterThan(5)
    expect(count('max(size) FROM audit_checkpoints')).toBe(entries)
    database.close()
    await deviceKey.close()
  })

  it('TRU-6 runs the warnings about volunteers only while their records are open', async () => {
    const steps = [
      vi.spyOn(AdmissionRegistry.prototype, 'open'),
      vi.spyOn(VolunteerWarnings.prototype, 'start'),
      vi.spyOn(VolunteerWarnings.prototype, 'stop'),
      vi.spyOn(AdmissionRegistry.prototype, 'close'),
    ]
    await (await start()).stop()
    const order = steps.flatMap(({ mock }) => mock.invocationCallOrder)
    vi.restoreAllMocks()
    expect(order).toHaveLength(steps.length)
    expect(order).toEqual(order.toSorted((a, b) => a - b))
  })

  it.skipIf(process.platform === 'win32')(
    'DSK-1 removes its socket before closing connections, so that the desktop app can tell a stop from a crash',
    async () => {
      const socket = join(dataDirectory, 'other.sock')
      const parts = {
        logger: silentLogger,
        random: systemRandom,
        init: {},
        paths: {},
      }
      const server = createControlServer(parts as never, socket, [])
      await server.start()
      expect(existsSync(socket)).toBe(true)
      const isThere: boolean[] = []
      const ending = vi.spyOn(Server.prototype, 'closeAllConnections').mockImplementation(() => {
        isThere.push(existsSync(socket))
      })
      await server.stop()
      ending.mockRestore()
      expect(isThere).toEqual([false])
    },
  )
})
