import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { digestOfConsentText } from '@askee/consent'
import { afterAll } from 'vitest'
import { type Agent, DEFAULT_AGENT_INIT, type FaultInjectionWrappers, startAgent } from '../../src/index.ts'

export const TEST_PURPOSE = 'who can be trusted'

/** In-process agents that consent to compute for each other. They stop at the end of the calling test file. */
export function createVolunteerFixture() {
  const folder = mkdtempSync(join(tmpdir(), 'askee-volunteering-'))
  const agents = new Set<Agent>()
  afterAll(async () => {
    for (const agent of agents) await agent.stop()
    rmSync(folder, { recursive: true, force: true })
  })

  async function started(
    name: string,
    bootstrap: readonly string[] = [],
    decorators: FaultInjectionWrappers = {},
    executor: 'best' | 'portable' = 'portable',
  ): Promise<Agent> {
    const init = {
      ...DEFAULT_AGENT_INIT,
      dataDirectory: join(folder, name),
      listen: ['/ip4/127.0.0.1/tcp/0'],
      bootstrap,
      network: 'local' as const,
      localDiscovery: 'off' as const,
      executor,
      logLevel: 'silent' as const,
    }
    const agent = await startAgent(init, decorators)
    agents.add(agent)
    return agent
  }

  async function volunteer(
    name: string,
    requester: Agent,
    decorators: FaultInjectionWrappers,
  ): Promise<Agent> {
    const agent = await started(name, requester.mesh.addresses(), decorators)
    await grant(agent, requester)
    return agent
  }

  async function grant(agent: Agent, requester: Agent): Promise<void> {
    const terms = {
      requester: requester.node,
      purpose: TEST_PURPOSE,
      kinds: ['scientific-compute' as const],
      lifetimeMs: 3_600_000,
      cpuPercentMax: 100,
      ramMbMax: 512,
      storageGbMax: 1,
      bandwidthMbpsMax: 1000,
      maxDurationHours: 1,
      minReputation: 0,
    }
    const client = createControlClient(agent.socket)
    await client.grant({ ...terms, textDigest: digestOfConsentText(await client.consentText(terms)) })
  }

  return { folder, agents, started, volunteer, grant }
}
