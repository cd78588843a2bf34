import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { SimulatedInternet } from './internet.ts'

export const SYSTEM_PATH = '/usr/sbin:/usr/bin:/sbin:/bin'

export interface Running {
  readonly child: ChildProcess
  readonly ended: Promise<{ code: number | null; output: string }>
  /** Resolves with the first match in the command's output, or rejects if the command ends without one. */
  prints(pattern: RegExp): Promise<string>
}

/** Runs shell commands on the hosts of a simulated internet. Each has a home folder, and all share the npm prefix `prefix`. */
export abstract class Machines<Machine extends string> {
  readonly folder = mkdtempSync(join(tmpdir(), 'askee-machines-'))
  abstract readonly net: SimulatedInternet
  readonly #hosts: Readonly<Record<Machine, string>>
  readonly #running = new Set<Running>()

  /** @param hosts the name of each machine's host in `net` */
  constructor(hosts: Readonly<Record<Machine, string>>) {
    this.#hosts = hosts
    chmodSync(this.folder, 0o755)
    for (const name of [...Object.keys(hosts), 'prefix/bin']) mkdirSync(this.path(name), { recursive: true })
  }

  /** Further environment variables of every command. */
  protected environment(): Record<string, string> {
    return {}
  }

  path(name: string): string {
    return join(this.folder, name)
  }

  write(name: string, text: string, mode = 0o644): string {
    mkdirSync(dirname(this.path(name)), { recursive: true })
    writeFileSync(this.path(name), text, { mode })
    return this.path(name)
  }

  /** Starts a shell command in a machine's home folder. */
  start(machine: Machine, command: string): Running {
    // The timeout ends the command even if the test is killed.
    const shell = ['timeout', '--signal=KILL', '30m', 'bash', '--norc', '-c', command]
    const [program = '', ...args] = [...this.net.on(this.#hosts[machine]), ...shell]
    const env = {
      PATH: `${this.path('bin')}:${this.path('prefix/bin')}:${SYSTEM_PATH}`,
      HOME: this.path(machine),
      ...this.environment(),
      // The volunteer's machine is the busy test machine.
      ASKEE_UNATTENDED: '1',
    }
    const child = spawn(program, args, { cwd: env.HOME, env, detached: true })
    let output = ''
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        output += text
        child.emit('output')
        if (process.env.ASKEE_TEST_LOG !== undefined) process.stderr.write(`[${machine}] ${text}`)
      })
    }
    const ended = once(child, 'close').then(([code]) => ({ code, output }))
    const prints = (pattern: RegExp): Promise<string> =>
      new Promise((resolve, reject) => {
        child
          .on('output', () => pattern.test(output) && resolve(pattern.exec(output)?.[0] ?? ''))
          .emit('output')
        void ended.then(() => reject(new Error(`${command} ended without ${pattern}:\n${output}`)))
      })
    const running = { child, ended, prints }
    this.#running.add(running)
    child.once('close', () => this.#running.delete(running))
    return running
  }

  /** Returns the output of a command that must exit with `expected`. */
  async run(machine: Machine, command: string, expected = 0): Promise<string> {
    const { code, output } = await this.start(machine, command).ended
    if (code !== expected) throw new Error(`${command} exited with ${code}:\n${output}`)
    return output
  }

  async kill({ child, ended }: Running): Promise<void> {
    if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
    await ended
  }

  async remove(): Promise<void> {
    await Promise.allSettled([...this.#running].map((running) => this.kill(running)))
    this.net.remove()
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 })
  }
}
