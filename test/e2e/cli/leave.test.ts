import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import { AgentMeshFixture, grantTestConsent, type InProcessAgent } from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
const isLinuxRoot = process.platform === 'linux' && process.getuid?.() === 0
afterAll(() => mesh.stop())

describe('leaving', () => {
  let requester: InProcessAgent
  /** The data directory of an agent that is not running. */
  const idle = join(mesh.directory, 'idle')
  const copyOfIdle = (name: string): string => {
    const copy = join(mesh.directory, name)
    cpSync(idle, copy, { recursive: true })
    return copy
  }
  beforeAll(async () => {
    requester = await mesh.host('requester')
    await (await mesh.host('idle')).stop()
  })

  it('CON-5 DSK-2 revokes all consents, notifies their requesters, stops the agent and erases only its data', async () => {
    const worker = await mesh.host('worker', requester.addresses)
    // Unreachable requesters are not notified, and delay leaving by at most ten seconds.
    await expect.poll(async () => (await worker.client.status()).peers).toHaveLength(1)
    await grantTestConsent(worker, requester)
    const [consent] = await worker.client.consents()
    const token = await worker.client.consentToken(consent!.id)
    const directory = join(mesh.directory, 'worker')
    writeFileSync(join(directory, 'letter.txt'), 'mine')

    const left = await askee(['leave', '--data', directory, '--erase', '--json'])
    expect(JSON.parse(left.stdout)).toEqual({ consents: 1, told: 1, left: ['letter.txt'] })
    expect(left.code).toBe(0)
    expect(existsSync(join(directory, 'keys'))).toBe(false)
    expect(await requester.client.verifyConsent({ token })).toMatchObject({
      valid: false,
      code: 'consent/revoked',
    })
  })

  it('CON-5 revokes consents and erases data even if the agent is not running', async () => {
    const directory = copyOfIdle('left')
    const left = await runAskeeInReusedProcess([
      'leave',
      '--data',
      directory,
      '--no-mdns',
      '--erase',
      '--json',
    ])
    expect(JSON.parse(left.stdout)).toEqual({ consents: 0, told: 0, left: [] })
    expect(existsSync(directory)).toBe(false)
    expect(await runAskeeInReusedProcess(['leave', '--data', directory])).toMatchObject({ code: 0 })
  })

  it('DSK-2 erases the keys of a data directory given by a relative path, even if its generations file is missing', async () => {
    const directory = copyOfIdle('incomplete')
    rmSync(join(directory, 'generations'))
    const left = await runAskeeInReusedProcess([
      'leave',
      '--data',
      `./${relative('.', directory)}/`,
      '--no-mdns',
      '--erase',
    ])
    expect([left.code, existsSync(directory)]).toEqual([0, false])
  })

  it('DSK-2 exits with code 6 when the directory to erase holds no data of an agent', async () => {
    const left = await runAskeeInReusedProcess(['leave', '--data', `${idle}-mistyped`, '--erase'])
    expect(left).toMatchObject({ code: 6, stderr: expect.stringContaining('Nothing was ended or deleted') })
  })

  it('CON-5 DSK-2 erases nothing if --control names an agent that uses another data directory', async () => {
    const args = ['leave', '--data', idle, '--control', join(mesh.directory, 'requester', 'control.sock')]
    const refused = await runAskeeInReusedProcess([...args, '--erase'])
    expect(existsSync(join(idle, 'keys'))).toBe(true)
    expect(refused).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('Nothing was ended or deleted'),
    })
    // The other agent is still running.
    expect(await requester.client.consents()).toEqual([])
  })

  it('CON-5 DSK-2 erases an unreadable data directory only when explicitly requested', async () => {
    const directory = copyOfIdle('damaged')
    for (const name of ['generations', 'generations.copy']) writeFileSync(join(directory, name), 'no number')
    const kept = await runAskeeInReusedProcess(['leave', '--data', directory, '--no-mdns'])
    expect(kept.code).toBe(1)
    expect(existsSync(join(directory, 'keys'))).toBe(true)
    const left = await runAskeeInReusedProcess([
      'leave',
      '--data',
      directory,
      '--no-mdns',
      '--erase',
      '--json',
    ])
    expect(JSON.parse(left.stdout)).toEqual({ consents: 0, told: 0, failure: expect.any(String), left: [] })
    expect(existsSync(directory)).toBe(false)
  })

  it.runIf(isLinuxRoot)(
    'DSK-2 removing the Debian package does not expose root’s terminal to other users (needs root)',
    () => {
      const [home, programs] = [join(mesh.directory, 'home'), join(mesh.directory, 'programs')]
      mkdirSync(join(home, '.local/share/askee'), { recursive: true })
      mkdirSync(programs)
      const script = (name: string, text: string): void =>
        writeFileSync(join(programs, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
      script('getent', `echo 'root:x:0:0::${home}:/bin/sh'`)
      script(
        'askee',
        `(: </dev/tty) 2>/dev/null && echo "$*" terminal >${home}/seen || echo "$*" >${home}/seen`,
      )
      const removal = readFileSync(
        fileURLToPath(new URL('../../../installers/linux/deb/askee.prerm', import.meta.url)),
        'utf8',
      )
      // Disable debconf, which would otherwise use this machine's real database.
      script('prerm', removal.replaceAll('/usr/share/debconf/confmodule', '/nowhere'))
      const env = { ...process.env, PATH: `${programs}:${process.env.PATH}` }
      execFileSync('script', ['-qec', `${programs}/prerm remove`, '/dev/null'], { env, stdio: 'ignore' })
      expect(readFileSync(join(home, 'seen'), 'utf8')).toBe('leave\n')
    },
  )
})
