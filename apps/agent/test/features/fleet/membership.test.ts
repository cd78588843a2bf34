import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createControlClient, invitationRequestSchema } from '@askee/client'
import { signConsentManifest } from '@askee/consent'
import { silentLogger, systemRandom, toHex } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createNullExecutor } from '../../../../../packages/compute/bench/coordination.ts'
import { encodeJoinCode, parseJoinCode } from '../../../../../packages/fleet/src/documents.ts'
import {
  changeFleetAddress,
  createJoinCode,
  initFleet,
  publishPolicy,
  removeMachine,
} from '../../../../../packages/fleet/src/folder.ts'
import { runAskeeInReusedProcess } from '../../../../../test/e2e/askee.ts'
import { toConsentTerms } from '../../../src/features/consents/terms.ts'
import { type RunningFleetServer, serveFleet } from '../../../src/features/fleet/index.ts'
import { type Agent, DEFAULT_AGENT_INIT, startAgent } from '../../../src/index.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-membership-'))
const directory = join(folder, 'fleet')
const codeFile = join(folder, 'code')
const operator = { directory, deviceKey: { provider: 'software' } } as const

function invitationLink(): string {
  const researcher = createIdentity(systemRandom)
  const { validForMs, ...terms } = invitationRequestSchema.parse({
    purpose: 'primes',
    kinds: ['scientific-compute'],
  })
  const id = toHex(systemRandom.bytes(16))
  const asked = {
    id,
    now: Date.now(),
    requester: researcher.id,
    terms: toConsentTerms(terms),
    validFor: validForMs,
  }
  return `askee://join/1/${signConsentManifest(researcher, asked)}`
}

describe('a machine of a fleet', () => {
  let service: RunningFleetServer
  let agent: Agent
  const client = () => createControlClient(agent.socket)
  const start = async (): Promise<void> => {
    agent = await startAgent(
      {
        ...DEFAULT_AGENT_INIT,
        dataDirectory: join(folder, 'agent'),
        listen: ['/ip4/127.0.0.1/tcp/0'],
        network: 'local',
        localDiscovery: 'off',
        executor: 'portable',
        logLevel: 'silent',
        fleetCodeFile: codeFile,
      },
      { executor: createNullExecutor },
    )
  }
  const newCode = (): string => {
    const code = encodeJoinCode({
      ...parseJoinCode(createJoinCode(directory, 5, 24)),
      at: `127.0.0.1:${service.port}`,
    })
    writeFileSync(codeFile, `${code}\n`)
    return code
  }
  /** Applies a policy with these invitations, and returns the number of live consents. */
  const liveUnder = async (...invitations: string[]): Promise<number> => {
    await publishPolicy(operator, { rules: null, invitations, peers: [] })
    await client().syncFleet()
    return (await client().consents()).filter(({ live }) => live).length
  }
  beforeAll(async () => {
    await initFleet({ ...operator, name: 'University', at: 'fleet.example.org:7443' })
    service = await serveFleet({ ...operator, host: '127.0.0.1', port: 0 }, silentLogger)
    newCode()
    await start()
  })
  afterAll(async () => {
    await agent.stop()
    await service.close()
    rmSync(folder, { recursive: true })
  })

  it('OPS-1 consents again to an invitation that returns to the fleet policy, unless the user had revoked the consent', async () => {
    const link = invitationLink()
    expect(await liveUnder(link)).toBe(1)
    expect(await liveUnder()).toBe(0)
    expect(await liveUnder(link)).toBe(1)

    const [consent] = (await client().consents()).filter(({ live }) => live)
    await client().revoke(consent!.id, 'not here')
    expect(await liveUnder(link)).toBe(0)
    expect(await liveUnder()).toBe(0)
    expect(await liveUnder(link)).toBe(0)
    expect((await client().fleet()).fleet?.problems).toEqual([expect.stringContaining('it is revoked')])
  })

  it('OPS-1 does not revoke a consent that the user had granted before the fleet policy listed the same invitation', async () => {
    const link = invitationLink()
    const { id } = await client().invite(link.slice('askee://join/1/'.length))
    await client().agree(id, (await client().review(id, {})).textDigest)
    expect(await liveUnder(link)).toBe(1)
    expect(await liveUnder()).toBe(1)
    await client().revoke(id, 'no longer')
    expect(await liveUnder(link)).toBe(0)
  })

  it('OPS-1 switches to the fleet’s new address once the server responds there', async () => {
    // Below the ephemeral range, so that nothing takes the port before the server does.
    const port = 20_000 + (process.pid % 10_000)
    const next = `127.0.0.1:${port}`
    const before = `127.0.0.1:${service.port}`
    changeFleetAddress(directory, next)
    expect((await client().syncFleet()).fleet).toMatchObject({
      at: before,
      problems: expect.arrayContaining([expect.stringContaining(`moved to ${next}`)]),
    })
    const there = await serveFleet({ ...operator, host: '127.0.0.1', port }, silentLogger)
    expect((await client().syncFleet()).fleet).toMatchObject({ at: next })
    await service.close()
    service = there
    expect((await client().syncFleet()).fleet?.problems.join()).not.toContain('moved')
  })

  it('OPS-1 rejoins after a removal only with a new join code', async () => {
    removeMachine(directory, agent.node)
    expect(await client().syncFleet()).toEqual({ fleet: null })
    await agent.stop()
    await start()
    await expect(client().syncFleet()).rejects.toMatchObject({ code: 'fleet/none' })

    newCode()
    await agent.stop()
    await start()
    expect((await client().syncFleet()).fleet).toMatchObject({ name: 'University' })
  })

  it('OPS-1 CLI-1 gets exit code 1 from `askee fleet sync` when the fleet server does not respond', async () => {
    await client().joinFleet(newCode())
    const sync = ['fleet', 'sync', '--control', agent.socket]
    expect(await runAskeeInReusedProcess(sync)).toMatchObject({ code: 0 })
    await service.close()
    expect(await runAskeeInReusedProcess(sync)).toMatchObject({ code: 1 })
  })
})
