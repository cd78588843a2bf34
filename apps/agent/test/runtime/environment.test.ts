import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { systemRandom, systemTimers } from '@askee/core'
import { createMemoryMeshNetwork } from '@askee/core/testing'
import { afterAll, describe, expect, it } from 'vitest'
import { type AgentEnvironment, DEFAULT_AGENT_INIT, startAgent } from '../../src/index.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-environment-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const YEAR_MS = 365 * 24 * 3_600_000

describe('an agent in a simulated environment', () => {
  it('SIM-2 uses the environment’s clock and network', async () => {
    const network = createMemoryMeshNetwork()
    const clock = { now: () => Date.now() + 20 * YEAR_MS, monotonic: () => performance.now() }
    const environment: AgentEnvironment = {
      clock,
      timers: systemTimers,
      random: systemRandom,
      createMesh: ({ identity, blocks }, { topics, mayFetch }) =>
        Object.assign(
          network.node(identity.id, { topics, blocks, ...(mayFetch === undefined ? {} : { mayFetch }) }),
          {
            scoreOf: () => 0,
            isBlocked: () => false,
            directBytes: () => 0,
            uploadRate: () => 0,
            connectionStats: () => ({
              open: 0,
              limit: 1,
              limitedBy: 'option' as const,
              refused: 0,
              lastRefusedAt: null,
              remedy: '',
            }),
            relayStats: () => undefined,
            setStunServers: () => {},
            setRelays: () => {},
            testRelay: async () => ({ state: 'not-a-relay' as const }),
            paths: () => [],
            pathTo: () => undefined,
            reroute: () => {},
            exchanged: () => ({ messages: 0, bytes: 0 }),
          },
        ),
    }
    const start = (name: string) =>
      startAgent(
        { ...DEFAULT_AGENT_INIT, dataDirectory: join(folder, name), logLevel: 'silent' },
        {},
        undefined,
        environment,
      )
    const one = await start('one')
    const other = await start('other')
    try {
      expect(one.mesh.peers()).toEqual([other.node])
      const manifest = await createControlClient(one.socket).signManifest({
        purpose: 'tests',
        kinds: ['data-processing'],
        lifetimeMs: 3_600_000,
        cpuPercentMax: 10,
        ramMbMax: 64,
        storageGbMax: 1,
        bandwidthMbpsMax: 1,
        maxDurationHours: 1,
        minReputation: 0,
        validForMs: 60_000,
      })
      const { expires } = await createControlClient(other.socket).invite(manifest)
      expect(expires - Date.now()).toBeGreaterThan(19 * YEAR_MS)
    } finally {
      await Promise.all([one.stop(), other.stop()])
    }
  })
})
