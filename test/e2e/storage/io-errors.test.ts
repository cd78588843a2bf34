import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findAgentProcess } from '@askee/client'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { ASKEE_BIN_PATH, askee } from '../../fixtures/askee.ts'
import { compileModules } from '../../fixtures/modules.ts'
import { canMountDisks, mountSmallDisk } from '../../fixtures/small-disk.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-hindered-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
const AGENT = ['--network', 'local', '--no-mdns', '--executor', 'portable', '--log-level', 'silent']

/** An unprivileged user that the tests switch to when they run as root. */
const NOBODY = 65_534
const mayBeNobody =
  process.platform === 'linux' &&
  process.geteuid?.() === 0 &&
  spawnSync(process.execPath, [ASKEE_BIN_PATH, '--version'], { uid: NOBODY, gid: NOBODY, cwd: '/' })
    .status === 0

describe('a command that hits an I/O error', () => {
  it.skipIf(process.platform !== 'linux' || process.geteuid?.() !== 0)(
    'CLI-1 names the data directory when its disk is full (needs root on Linux to mount a small disk)',
    async () => {
      const disk = join(folder, 'small')
      mkdirSync(disk)
      for (const size of ['100k', '300k', '600k']) {
        execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', disk])
        try {
          const { stderr } = await askee(['agent', '--data', join(disk, 'data'), ...AGENT])
          expect({ size, stderr }).toEqual({
            size,
            stderr: expect.stringContaining(`file/disk-full: ${disk}`),
          })
        } finally {
          execFileSync('umount', ['--lazy', disk])
        }
      }
    },
  )

  it.skipIf(!canMountDisks)(
    'GOV-10 names the output folder when its disk is full (needs root on Linux)',
    async () => {
      const modules = await compileModules(['hello-wasi'])
      onTestFinished(() => modules.remove())
      const disk = join(folder, 'output')
      mountSmallDisk(disk, 2 ** 16).fill()
      const args = [
        'run',
        '--local',
        modules.path('hello-wasi'),
        '--sweep',
        'n=1..2',
        '--output-dir',
        join(disk, 'results'),
        '--',
        '{n}',
      ]
      expect((await askee(args)).stderr).toContain(`file/disk-full: ${join(disk, 'results')}`)
    },
  )

  it.skipIf(!mayBeNobody)(
    'CLI-1 reports the path when permission is denied (needs root to switch users)',
    () => {
      const closed = join(folder, 'closed')
      mkdirSync(closed, { mode: 0o700 })
      chmodSync(folder, 0o755)
      const run = (...args: string[]): string => {
        const options = { uid: NOBODY, gid: NOBODY, cwd: '/', encoding: 'utf8' } as const
        return spawnSync(process.execPath, [ASKEE_BIN_PATH, ...args], options).stderr
      }
      expect(run('agent', '--data', join(closed, 'data'))).toMatch(
        /closed\/data: this user has no permission/,
      )
      expect(run('agent', '--data', closed)).toMatch(/closed belongs to another user/)
      expect(run('status', '--data', closed)).toMatch(/closed\/control\.sock.*no permission/)
      expect(run('wasm', 'check', join(closed, 'task.wasm'))).toMatch(
        /closed\/task\.wasm: this user has no permission/,
      )
    },
  )

  it.skipIf(!mayBeNobody)(
    'OPS-9 root leaves neither files nor variables to a user’s agent, and names the remedy for earlier files',
    async () => {
      const data = join(folder, 'user')
      mkdirSync(data, { mode: 0o700 })
      chownSync(data, NOBODY, NOBODY)
      chmodSync(folder, 0o755)
      const start = ['start', ...AGENT, '--listen', '/ip4/127.0.0.1/tcp/0', '--data', data]
      const variables = { TOKEN: 'secret', HTTPS_PROXY: 'http://root:secret@127.0.0.1:9', TZ: 'UTC' }
      expect(await askee(start, variables)).toMatchObject({ code: 0 })
      // The owner reads it, as root may lack the capability.
      const environment = spawnSync('cat', [`/proc/${findAgentProcess(data)?.pid}/environ`], {
        uid: NOBODY,
        gid: NOBODY,
        encoding: 'utf8',
      }).stdout.split('\0')
      for (const command of [['stop'], ['data', 'repair']])
        expect(await askee([...command, '--data', data])).toMatchObject({ code: 0 })
      expect(environment).toEqual(expect.arrayContaining(['TZ=UTC', 'USER=nobody']))
      expect(environment.filter((line) => /secret|^HOME=\/root$/.test(line))).toEqual([])
      expect(execFileSync('find', [data, '-user', '0'], { encoding: 'utf8' })).toBe('')
      chownSync(join(data, 'consents.db'), 0, 0)
      expect((await askee(['data', 'repair', '--data', data])).stderr).toMatch(
        /consents\.db belongs to root.*sudo chown -R/s,
      )
    },
  )

  it.skipIf(!mayBeNobody)('OPS-9 an agent in root’s terminal keeps the login of its proxy', () => {
    const data = join(folder, 'volume')
    mkdirSync(data, { mode: 0o700 })
    chownSync(data, NOBODY, NOBODY)
    chmodSync(folder, 0o755)
    const owner = new URL('../../../apps/cli/src/background/owner.ts', import.meta.url)
    const script = `
      await (await import(${JSON.stringify(owner)})).runAsOwner(${JSON.stringify(data)}, {})
      console.log(process.getuid(), process.env.HTTPS_PROXY, process.env.TOKEN)`
    const env = { ...process.env, TOKEN: 'secret', HTTPS_PROXY: 'http://root:secret@127.0.0.1:9' }
    const args = ['--input-type=module', '--eval', script]
    const { stdout } = spawnSync(process.execPath, args, { env, encoding: 'utf8' })
    expect(stdout).toBe(`${NOBODY} ${env.HTTPS_PROXY} undefined\n`)
  })
})
