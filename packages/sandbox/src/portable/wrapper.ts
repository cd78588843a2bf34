import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'

/** A command prefix, such as `prlimit`, that restricts a runner, and the layers that it adds (docs/security/containment.md). */
export interface CommandWrapper {
  readonly command: readonly string[]
  readonly layers: readonly string[]
  /** Whether the kernel kills the runner when the agent dies; if not, a thread of the runner watches its stdin. */
  readonly diesWithParent: boolean
}

export const NO_WRAPPER: CommandWrapper = { command: [], layers: [], diesWithParent: false }
const SETPRIV = ['/usr/bin/setpriv', '/bin/setpriv']
const PRLIMIT = ['/usr/bin/prlimit', '/bin/prlimit']
/** File descriptor limit of a runner. Only Node itself needs descriptors, because tasks cannot open files. */
const MAX_OPEN_FILES = 64

/**
 * Tries command prefixes for runners, and returns the most restrictive one that works on this system.
 * @param stackKiB the stack size that runners need
 */
export async function findWorkingCommandWrapper(stackKiB: number): Promise<CommandWrapper> {
  if (process.platform === 'win32') {
    // libuv puts every child into a job object that ends with its parent.
    return { command: [], layers: ['killed with the agent (job object)'], diesWithParent: true }
  }
  if (process.platform !== 'linux') return NO_WRAPPER
  const setpriv = SETPRIV.find((path) => existsSync(path))
  const prlimit = PRLIMIT.find((path) => existsSync(path))
  if (setpriv === undefined) return NO_WRAPPER
  // A server's right to use port 443 would pass to its tasks. An old setpriv may refuse this option.
  const dropping = [setpriv, '--ambient-caps=-all']
  const prefix = (await runs({ command: dropping })) ? dropping : [setpriv]
  const basic: CommandWrapper = {
    command: [...prefix, '--pdeathsig', 'KILL', '--no-new-privs', '--'],
    layers: ['killed with the agent (parent death signal)', 'no new privileges'],
    diesWithParent: true,
  }
  const limits = ['--core=0', '--fsize=0', `--nofile=${MAX_OPEN_FILES}`, `--stack=${stackKiB * 1024}:`]
  const limited: CommandWrapper = {
    command: [...basic.command, prlimit ?? '', ...limits, '--'],
    layers: [...basic.layers, 'no core dumps, no file growth, few descriptors (rlimits)'],
    diesWithParent: true,
  }
  if (prlimit !== undefined && (await runs(limited))) return limited
  return (await runs(basic)) ? basic : NO_WRAPPER
}

function runs(wrapper: Pick<CommandWrapper, 'command'>): Promise<boolean> {
  const [command, ...args] = [...wrapper.command, '/bin/true']
  return new Promise((resolve) => {
    const child = spawn(command!, args, { env: {}, cwd: '/', stdio: 'ignore' })
    child.once('error', () => resolve(false))
    child.once('exit', (code) => resolve(code === 0))
  })
}
