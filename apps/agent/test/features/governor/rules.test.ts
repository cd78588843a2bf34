import { writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { digestOfConsentText } from '@askee/consent'
import { errorCode, systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { afterAll, afterEach, describe, expect, it } from 'vitest'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'
import { usableMemoryBytes } from '../../../src/features/compute/slots.ts'
import type { Agent, AgentInit } from '../../../src/index.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
const dataDirectory = join(mesh.directory, 'agent')
let agent: Agent | undefined
afterEach(async () => {
  await agent?.stop()
  agent = undefined
})
afterAll(() => mesh.stop())

async function start(signals: 'watch' | 'none' = 'none', slots: AgentInit['slots'] = 1) {
  agent = await mesh.host('agent', [], { signals, slots })
  return createControlClient(agent.socket)
}

const codes = ({ reasons }: { readonly reasons: readonly { readonly code: string }[] }): readonly string[] =>
  reasons.map(({ code }) => code)

describe("the user's rules", () => {
  it('GOV-8 stay the defaults when only `stay awake` is set, also after a restart', async () => {
    await (await start()).setRules({ stayAwake: true })
    await agent?.stop()
    const client = await start()
    expect(await client.rules()).toMatchObject({ origin: 'default', rules: { stayAwake: true, away: 100 } })
    expect((await client.status()).stayAwake).toBe('off')
  })

  it('GOV-3 GOV-4 apply as soon as they are saved, and persist across a restart', async () => {
    const client = await start()
    expect(await client.rules()).toMatchObject({ origin: 'default', contradictions: [] })
    expect(codes(await client.state())).toEqual(['consent/none'])
    const saved = await client.setRules({ text: 'Monday: never;\r\nhere = full' })
    expect(saved.contradictions).toEqual(['never/hours', 'fights/harder-while-here', 'felt/while-here'])
    expect(codes(await client.state())).toEqual(['consent/none', 'rules/hours'])
    await agent?.stop()
    const again = await start()
    expect(await again.rules()).toEqual({ ...saved, origin: 'person' })
    expect(codes(await again.state())).toEqual(['consent/none', 'rules/hours'])
    expect((await again.forecast()).stretches).toMatchObject([{ reasons: ['rules/hours'] }])
  })

  it('GOV-3 are refused with a list of all invalid lines, leaving the old rules in effect', async () => {
    const client = await start()
    const before = await client.rules()
    const refused = await client
      .setRules({ text: 'Monntag: 1-2\nbattery: 30 %\nfoo: 1' })
      .catch((error) => error)
    expect([errorCode(refused), refused.message]).toEqual([
      'rules/lines',
      expect.stringMatching(/line 1: .*\nline 3: /),
    ])
    expect(await client.rules()).toEqual(before)
    expect((await client.testRules({ text: 'battery: 99 %' })).rules.battery).toBe(99)
    expect(await client.rules()).toEqual(before)
  })

  it('GOV-4 are ignored while the user’s run-anyway override lasts', async () => {
    const client = await start()
    expect(codes(await client.runAnyway({ forMs: 60_000 }))).toEqual(['consent/none', 'person/run-anyway'])
    expect(codes(await client.resumeWork())).toEqual(['consent/none', 'rules/hours'])
  })

  it('GOV-2 stop all work while they are lost, until they are set again', async () => {
    for (const end of ['', '.copy'])
      writeFileSync(join(dataDirectory, 'remembered', `rules.sealed${end}`), 'damaged')
    const client = await start('watch')
    expect(await client.rules()).toMatchObject({ origin: 'person', rules: { here: 0, away: 50 } })
    expect(codes(await client.state())).toContain('safety/data-damaged')
    await client.setRules({ text: 'away: full' })
    expect(codes(await client.state())).not.toContain('safety/data-damaged')
  })

  it('GOV-3 determine the number of concurrent tasks unless a fixed number is configured', async () => {
    const client = await start('none', 'by-rules')
    const slots = async (text: string) => {
      await client.setRules({ text })
      return (await client.status()).worker.slots
    }
    expect(await slots('away: full')).toBe(availableParallelism())
    expect(await slots('away: 1 %')).toBe(1)

    // A consent's ceiling on memory costs no slot.
    const terms = {
      requester: createIdentity(systemRandom).id,
      purpose: 'tests',
      kinds: ['scientific-compute' as const],
      lifetimeMs: 3_600_000,
      cpuPercentMax: 100,
      ramMbMax: Math.floor(usableMemoryBytes() / 1_048_576),
      storageGbMax: 1,
      bandwidthMbpsMax: 10,
      maxDurationHours: 1,
      minReputation: 0,
    }
    await client.grant({ ...terms, textDigest: digestOfConsentText(await client.consentText(terms)) })
    expect(await slots('away: full')).toBe(availableParallelism())
  })
})
