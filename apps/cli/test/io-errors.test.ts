import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { ASKEE_BIN_PATH, askee, waitForCommandExit } from '../../../test/fixtures/askee.ts'
import { createClient } from '../src/commands/client.ts'
import { writeNewPrivateFile } from '../src/commands/keys/shares.ts'
import { withNpxPrefix } from '../src/terminal/hints.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-hindered-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
const file = join(folder, 'file')
writeFileSync(file, 'text\n', { mode: 0o600 })
const missing = join(folder, 'missing', 'file')
const AGENT = ['--network', 'local', '--no-mdns', '--executor', 'portable', '--log-level', 'silent']

// A full disk for a whole agent, and another user: test/e2e/storage/io-errors.test.ts
describe('a command that hits an I/O error', () => {
  it.for<[string, string[], RegExp]>([
    ['a file in place of the data directory', ['agent', '--data', file], /a file where a folder is needed/],
    [
      'host:port instead of a multiaddr',
      ['agent', '--data', missing, '--listen', '127.0.0.1:80'],
      /like \/ip4\//,
    ],
    [
      'a control socket in a folder that is not there',
      ['agent', '--data', join(folder, 'unheard'), '--control', join(folder, 'none', 'socket'), ...AGENT],
      /none: this path or its parent folder does not exist/,
    ],
    [
      'a backup of another kind',
      ['keys', 'restore', file, '--data', join(folder, 'restored'), '--passphrase-file', file],
      /file is damaged, or is not a key backup/,
    ],
    [
      'a passphrase in a file that is not there',
      ['keys', 'backup', join(folder, 'new'), '--passphrase-file', missing],
      /missing[\\/]file cannot be read: .*does not exist/,
    ],
    ['a folder that is not there', ['authority', 'lists', missing], /missing[\\/]file/],
    [
      'a data directory that is a file',
      ['doctor', '--data', join(file, 'data')],
      /a file where a folder is needed/,
    ],
  ])('CLI-1 explains the error for %s', async ([, args, expected], { skip }) => {
    skip(process.platform === 'win32' && args.includes('--control'), 'a named pipe has no folder')
    const { stderr, stdout } = await askee(args)
    expect(stderr + stdout).toMatch(expected)
    expect(stderr + stdout).not.toMatch(/\bE[A-Z]{4,}\b|Error:/)
  })

  it('CLI-1 reports a port that another program uses', async () => {
    const other = createServer()
    const port = await new Promise<number>((resolve) =>
      other.listen(0, '127.0.0.1', () => resolve((other.address() as { port: number }).port)),
    )
    const args = ['agent', '--data', join(folder, 'port'), '--listen', `/ip4/127.0.0.1/tcp/${port}`, ...AGENT]
    const { code, stderr } = await askee(args)
    other.close()
    expect(code).toBe(1)
    expect(stderr).toContain(`another program uses port ${port}`)
  }, 240_000)

  it('CLI-1 warns, even with logging off, if the agent is told to listen on an address that this machine does not have', async () => {
    const args = ['agent', '--data', join(folder, 'foreign'), '--listen', '/ip4/192.0.2.77/tcp/0', ...AGENT]
    const agent = spawn(process.execPath, [ASKEE_BIN_PATH, ...args])
    const ending = waitForCommandExit(agent)
    await once(agent.stdout, 'data')
    const status = await createClient({ data: join(folder, 'foreign') })
      .status()
      .finally(() => agent.kill())
    expect(status.listenProblems).toEqual([expect.stringContaining('192.0.2.77')])
    const { stderr } = await ending
    expect(stderr).toMatch(/^warning: .*this computer has no address 192\.0\.2\.77.* --listen/m)
  })

  it.skipIf(process.platform !== 'linux' || process.geteuid?.() !== 0)(
    'KEY-1 leaves no partial backup on a full disk (needs root on Linux to mount a small disk)',
    async () => {
      const disk = join(folder, 'disk')
      mkdirSync(disk)
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=8k', 'tmpfs', disk])
      try {
        const backup = join(disk, 'backup')
        await expect(writeNewPrivateFile(backup, new Uint8Array(50_000))).rejects.toMatchObject({
          code: 'file/disk-full',
          message: expect.stringContaining(`${backup}: the disk is full`),
        })
        expect(readdirSync(disk)).toEqual([])
      } finally {
        execFileSync('umount', ['--lazy', disk])
      }
    },
  )
})

describe('a command that a message suggests', () => {
  it.skipIf(process.platform === 'win32')(
    'CLI-1 can be pasted, even if its paths contain quotes or dollar signs',
    async () => {
      const path = join(folder, `Ada's "first" $task.wat`)
      writeFileSync(path, '(module)')
      const { stderr } = await askee(['wasm', 'check', path])
      const command = /npx wat2wasm (.*)$/m.exec(stderr)?.[1]
      const words = execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' })
      expect(words.split('\n')).toEqual([path, '-o', path.replace(/wat$/, 'wasm'), ''])
    },
  )

  it('CLI-1 begins with npx if askee was started through npx', () => {
    const text = 'start it with: askee agent --data x. npx askee status; what askee is'
    for (const script of ['askee', "'askee'", '"askee"'])
      expect(withNpxPrefix(text, script), script).toBe(
        'start it with: npx askee agent --data x. npx askee status; what askee is',
      )
    expect(withNpxPrefix(text, 'vitest')).toBe(text)
    for (const command of ['run', 'simulate'])
      expect(withNpxPrefix(`askee ${command} x`, 'askee')).toBe(`npx askee ${command} x`)
  })
})
