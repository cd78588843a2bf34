import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@askee/core'
import { DAY } from '@askee/core/units'
import { readAuthorityValidity } from '@askee/fleet/authority'
import { expect, it, onTestFinished, vi } from 'vitest'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'
import {
  createJoinCode,
  encodeJoinCode,
  initFleet,
  listAuthorityExpiries,
  listFleetExpiries,
  parseJoinCode,
  publishPolicy,
  serveFleet,
} from '../../../src/features/fleet/index.ts'

/** A fleet with one machine. `setDay` moves every clock, and restarts the server, which renews its certificates. */
async function createFixture() {
  const start = Date.now()
  vi.useFakeTimers({ toFake: ['Date'], shouldAdvanceTime: true })
  const directory = mkdtempSync(join(tmpdir(), 'askee-fleet-expiries-'))
  const operator = { directory, deviceKey: { provider: 'software' } } as const
  await initFleet({ ...operator, name: 'University', at: 'fleet.example.org:7443' })
  let server = await serveFleet({ ...operator, host: '127.0.0.1', port: 0 }, silentLogger)
  const { port } = server
  const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
  onTestFinished(async () => {
    await mesh.stop()
    await server.close()
    vi.useRealTimers()
    rmSync(directory, { recursive: true })
  })
  const [{ client: project }, { client: machine }] = [await mesh.host('lab'), await mesh.host('machine')]
  const publish = async (maxRenewals: number): Promise<void> => {
    const { link } = await project.createInvitation({
      purpose: 'primes',
      kinds: ['scientific-compute'],
      maxRenewals,
    })
    await publishPolicy(operator, { rules: null, invitations: [link], peers: [] })
  }
  await publish(1)
  await machine.joinFleet(
    encodeJoinCode({ ...parseJoinCode(createJoinCode(directory, 5, 720)), at: `127.0.0.1:${port}` }),
  )
  /** Returns the machine's problems on that day. */
  const setDay = async (day: number): Promise<string[] | undefined> => {
    await server.close()
    vi.setSystemTime(start + day * DAY)
    server = await serveFleet({ ...operator, host: '127.0.0.1', port }, silentLogger)
    await machine.syncFleet()
    return (await machine.fleet()).fleet?.problems
  }
  const live = async () => (await machine.consents()).filter((consent) => consent.live)
  return { directory, machine, publish, setDay, live }
}

it("OPS-1 renews a machine's consent before it is announced, and reports the end of the last one", async () => {
  const { machine, publish, setDay, live } = await createFixture()
  expect(await setDay(82.5)).toEqual([])
  expect(await live()).toMatchObject([{ renewalsLeft: 0 }])
  expect(await setDay(166)).toEqual([expect.stringMatching(/expires on .* --add-invitation LINK$/)])
  expect(await machine.expiries()).toMatchObject([
    { kind: 'consent', message: expect.stringContaining('fleet') },
  ])
  expect(await setDay(173)).toEqual([expect.stringMatching(/has no consent for it.* --add-invitation LINK$/)])
  await publish(1)
  expect(await setDay(174)).toEqual([])
  expect([(await live()).length, await machine.expiries()]).toEqual([1, []])
})

it('OPS-1 renews the consent of a machine that was off when it expired', async () => {
  const { setDay, live } = await createFixture()
  expect(await setDay(100)).toEqual([])
  expect(await live()).toMatchObject([{ renewalsLeft: 0 }])
})

it("OPS-1 announces the policy's invitation and the join code, and replaces the intermediate by itself", async () => {
  const { directory, machine, setDay } = await createFixture()
  const now = Date.now()
  expect(await listFleetExpiries(directory, now + 22 * DAY)).toEqual([])
  expect(await listFleetExpiries(directory, now + 24 * DAY)).toEqual([
    expect.stringContaining("The policy's invitation"),
    expect.stringContaining('The join code'),
  ])
  expect(await listAuthorityExpiries(directory, now + 360 * DAY)).toEqual([
    expect.stringContaining('renew-intermediate'),
  ])
  for (const day of [170, 340, 400]) await setDay(day)
  expect((await readAuthorityValidity(directory)).intermediate.until).toBeGreaterThan(now + 700 * DAY)
  expect((await machine.fleet()).fleet?.seen).toBeGreaterThan(now + 399 * DAY)
})
