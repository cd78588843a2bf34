import { once } from 'node:events'
import { chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger, systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { createCertificateRequest } from '@askee/keys/authority'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { callFleetServer } from '../../../../../packages/fleet/src/connection.ts'
import {
  certificateResponseSchema,
  checkInResponseSchema,
  parseJoinCode,
  signPolicy,
  verifyFleetPolicy,
} from '../../../../../packages/fleet/src/documents.ts'
import {
  createJoinCode,
  initFleet,
  openFleetFolder,
  publishPolicy,
  removeMachine,
} from '../../../../../packages/fleet/src/folder.ts'
import { type RunningFleetServer, serveFleet } from '../../../src/features/fleet/index.ts'

const report = { host: 'lab-1', version: '0.7.0', state: 'waiting', reason: null, problems: [], policy: 0 }

describe('the fleet server', () => {
  const directory = mkdtempSync(join(tmpdir(), 'askee-fleet-'))
  const init = { directory, deviceKey: { provider: 'software' } } as const
  let service: RunningFleetServer
  beforeAll(async () => {
    await initFleet({ ...init, name: 'University', at: 'fleet.example.org:7443' })
    service = await serveFleet({ ...init, host: '127.0.0.1', port: 0 }, silentLogger)
  })
  afterAll(async () => {
    await service.close()
    rmSync(directory, { recursive: true })
  })

  const machine = (identity = createIdentity(systemRandom)) => {
    const to = { at: `127.0.0.1:${service.port}`, service: openFleetFolder(directory).service, identity }
    const certificate = async (secret?: Uint8Array, service = to.service): Promise<string> => {
      const request = createCertificateRequest(identity, {
        capabilities: ['compute'],
        hours: 72,
        now: Date.now(),
      })
      const body = {
        request: Buffer.from(request).toString('base64'),
        ...(secret && { secret: Buffer.from(secret).toString('hex') }),
      }
      const answer = await callFleetServer(
        { ...to, service, certificate: null },
        '/v1/certificate',
        body,
        certificateResponseSchema,
      )
      return answer.certificate
    }
    const checkIn = (shown: string | null, policy = 0) =>
      callFleetServer(
        { ...to, certificate: shown },
        '/v1/check-in',
        { ...report, policy },
        checkInResponseSchema,
      )
    return { identity, certificate, checkIn }
  }

  it('KEY-3 OPS-1 admits only as many machines as a join code allows', async () => {
    const { secret, name } = parseJoinCode(createJoinCode(directory, 1, 24))
    expect(name).toBe('University')
    const one = machine()
    await expect(one.certificate()).rejects.toMatchObject({ code: 'fleet/unknown-machine' })
    const shown = await one.certificate(secret)
    await expect(machine().certificate(secret)).rejects.toMatchObject({ code: 'fleet/code' })
    expect(await one.checkIn(shown)).toEqual({ policy: null })

    await publishPolicy(init, { rules: null, invitations: ['askee://join/1/x'], peers: [] })
    const { policy } = await one.checkIn(shown)
    expect(verifyFleetPolicy(policy!, openFleetFolder(directory).service)).toMatchObject({
      number: 1,
      rules: null,
    })
    expect(await one.checkIn(shown, 1)).toEqual({ policy: null })
    await expect(one.checkIn(null)).rejects.toMatchObject({ code: 'fleet/unknown-machine' })
    // Another machine's certificate is useless without its key.
    await expect(machine().checkIn(shown)).rejects.toMatchObject({ code: 'fleet/unreachable' })

    removeMachine(directory, one.identity.id.slice(-8))
    await expect(one.checkIn(shown)).rejects.toMatchObject({ code: 'fleet/removed' })
    await expect(one.certificate()).rejects.toMatchObject({ code: 'fleet/removed' })
  })

  it('KEY-3 must prove that it has the expected server key before a machine sends it the join secret', async () => {
    const { secret } = parseJoinCode(createJoinCode(directory, 1, 24))
    const other = createIdentity(systemRandom).id
    await expect(machine().certificate(secret, other)).rejects.toMatchObject({ code: 'fleet/impostor' })
    await expect(machine().certificate(secret)).resolves.toContain('BEGIN CERTIFICATE')
  })

  it('OPS-1 does not readmit a removed machine when a late status report from that machine is stored', async () => {
    const one = machine()
    const shown = await one.certificate(parseJoinCode(createJoinCode(directory, 1, 24)).secret)
    removeMachine(directory, one.identity.id)
    openFleetFolder(directory).keepReport(one.identity.id, report)
    await expect(one.checkIn(shown)).rejects.toMatchObject({ code: 'fleet/removed' })
    await one.certificate(parseJoinCode(createJoinCode(directory, 1, 24)).secret)
    await expect(one.checkIn(shown)).resolves.toBeDefined()
  })

  it('OPS-1 keeps a machine in the fleet if a power failure empties the machine’s status report file', async () => {
    const one = machine()
    const shown = await one.certificate(parseJoinCode(createJoinCode(directory, 1, 24)).secret)
    await one.checkIn(shown)
    const fleet = openFleetFolder(directory)
    const known = fleet.machine(one.identity.id)
    expect(known).toMatchObject({ report, removed: false })
    writeFileSync(join(directory, 'fleet', 'reports', `${one.identity.id}.json`), '')
    expect(fleet.machine(one.identity.id)).toEqual({ ...known, seen: null, report: null })
    await one.checkIn(shown)
    expect(fleet.machine(one.identity.id)).toMatchObject({ report })
  })

  it.runIf(process.geteuid?.() === 0)(
    'OPS-1 refuses to let root create a join code in a fleet folder that another user owns',
    () => {
      chownSync(directory, 1000, 1000)
      expect(() => createJoinCode(directory, 1, 24)).toThrow(/sudo -u '#1000'/)
      chownSync(directory, 0, 0)
    },
  )

  it('OPS-1 does not delay an agent’s shutdown by failing to respond', async ({ onTestFinished }) => {
    // Without its timeout, only the stop can end the request.
    const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(new AbortController().signal)
    onTestFinished(() => timeout.mockRestore())
    const silent = createServer().listen(0, '127.0.0.1')
    const stopping = new AbortController()
    const connected = once(silent, 'connection')
    await once(silent, 'listening')
    const at = `127.0.0.1:${(silent.address() as AddressInfo).port}`
    const to = {
      at,
      service: openFleetFolder(directory).service,
      identity: machine().identity,
      certificate: null,
    }
    const asked = callFleetServer(to, '/v1/check-in', report, checkInResponseSchema, stopping.signal)
    const refused = expect(asked).rejects.toMatchObject({ code: 'fleet/unreachable' })
    const [socket] = await connected
    stopping.abort()
    await refused
    socket.destroy()
    silent.close()
  })

  it('OPS-1 refuses a name or address that does not fit in a join code', async () => {
    const other = { ...init, directory: join(directory, 'other') }
    const at = 'fleet.example.org:7443'
    await expect(initFleet({ ...other, name: 'x'.repeat(41), at })).rejects.toThrow('41 characters')
    await expect(initFleet({ ...other, name: 'x', at: 'host:99999' })).rejects.toThrow('not a host and port')
  })

  it('OPS-1 refuses to sign a policy that machines could not parse', async () => {
    const content = {
      rules: null,
      invitations: [],
      peers: Array.from({ length: 17 }, () => '/ip4/127.0.0.1'),
    }
    await expect(publishPolicy(init, content)).rejects.toThrow('peers')
    await expect(publishPolicy(init, { ...content, peers: [] })).resolves.toBeDefined()
  })

  it('OPS-1 cannot be impersonated with a forged policy or joined with a truncated join code', () => {
    const policy = { number: 9, at: 0, rules: null, invitations: [], peers: [] }
    const forged = signPolicy(createIdentity(systemRandom), policy)
    expect(() => verifyFleetPolicy(forged, openFleetFolder(directory).service)).toThrow(
      /expected a document of/,
    )
    const code = createJoinCode(directory, 1, 24)
    for (const text of ['', code.slice(0, -5), `${code}A`, 'askee-fleet-'])
      expect(() => parseJoinCode(text)).toThrow(/begins with askee-fleet-/)
    const folded = `> ${code.slice(0, 60)}\r\n> ${code.slice(60)}`
    for (const text of [` ${code}\n`, `<${code}>`, `Hello,\n${folded}\nThanks!`])
      expect(parseJoinCode(text).at).toBe('fleet.example.org:7443')
  })
})
