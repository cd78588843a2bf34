import { exec, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, lstatSync, readFileSync, realpathSync } from 'node:fs'
import { promisify } from 'node:util'
import { describe, expect, it, onTestFinished } from 'vitest'

const readme = readFileSync('README.md', 'utf8')
const mechanismTable = /^\| mechanism .*\n(?:\|.*\n)+/m.exec(readme) as RegExpExecArray
/** The first command, without the installation. */
const start = /^npm ci && (.*)$/m.exec(readme)?.[1] ?? ''
const commands = [...mechanismTable[0].matchAll(/`([^`]*)` \|$/gm)].map(([, command]) => command ?? '')

function isGroupRunning(leader: number): boolean {
  try {
    return process.kill(-leader, 0)
  } catch {
    return false
  }
}

describe.skipIf(process.platform === 'win32')('the README', () => {
  it('SIM-5 has a table of mechanisms whose commands work in order, on a mesh that Ctrl-C removes', async () => {
    const terminal = spawn('sh', ['-c', start], { detached: true, stdio: ['pipe', 'pipe', 'inherit'] })
    const group = terminal.pid as number
    onTestFinished(() => void (isGroupRunning(group) && process.kill(-group, 'SIGTERM')))
    let screen = ''
    terminal.stdout.on('data', (text) => {
      screen += text
    })
    const see = (text: RegExp) => expect.poll(() => screen, { timeout: 900_000 }).toMatch(text)
    await see(/Ctrl-C stops|FAILED/)
    expect(screen).not.toContain('FAILED')

    const expected = [/\S/, /tier/i, /5761455/, /quarantined/, /core/]
    expect(commands).toHaveLength(expected.length)
    for (const [i, command] of commands.entries()) {
      if (command.includes('--data')) expect(screen).toContain(command)
      // A command that exits with another code than 0 throws.
      expect((await promisify(exec)(command)).stdout, command).toMatch(expected[i] as RegExp)
    }

    terminal.stdin.write('dance\nlie 9\n')
    await see(/Type one of these.*project A quarantined volunteer 9.*project B quarantined volunteer 9/s)

    const directory = realpathSync('askee-mesh')
    process.kill(-group, 'SIGINT')
    await once(terminal.stdout, 'close')
    await expect.poll(() => isGroupRunning(group)).toBe(false)
    expect([existsSync(directory), lstatSync('askee-mesh', { throwIfNoEntry: false })]).toEqual([
      false,
      undefined,
    ])
  })
})
