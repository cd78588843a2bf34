import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync, readdirSync, readFileSync } from 'node:fs'

const O_CLOEXEC = 0o2000000
const MAX_ATTEMPTS = 5

interface SpawnOptions {
  readonly stdin?: 'pipe'
  readonly stderr?: number
  readonly env?: NodeJS.ProcessEnv
}

/**
 * Starts a process that outlives this one and inherits none of its files. On Linux, Chromium leaves the sockets to its helper
 * processes inheritable, and those helpers exit only when the last copy of their socket is closed.
 */
export function spawnDetached(
  file: string,
  args: readonly string[],
  options: SpawnOptions = {},
): ChildProcess {
  for (let attempt = 1; ; attempt++) {
    const inheritable = listInheritableDescriptors()
    const child = spawnWithout(inheritable, file, args, options)
    // The watchdog, which reads the pipe, ends soon after this process and so releases whatever it has inherited.
    if (options.stdin === 'pipe') return child
    // Another thread of Chromium may have opened a socket since the listing, which the child then has.
    const hasLeaked = listInheritableDescriptors().some((descriptor) => !inheritable.includes(descriptor))
    if (!hasLeaked || child.pid === undefined || attempt === MAX_ATTEMPTS) return child
    child.kill('SIGKILL')
  }
}

function spawnWithout(
  inheritable: readonly number[],
  file: string,
  args: readonly string[],
  { stdin, stderr, env = process.env }: SpawnOptions,
): ChildProcess {
  const stdio: ('ignore' | 'pipe' | number)[] = [stdin ?? 'ignore', 'ignore', stderr ?? 'ignore']
  // Node cannot close a descriptor in the child, but it can replace one.
  const nothing = inheritable.length === 0 ? undefined : openSync('/dev/null', 'r')
  try {
    for (const descriptor of inheritable) stdio[descriptor] = nothing as number
    const child = spawn(file, args, {
      detached: true,
      stdio: Array.from(stdio, (one) => one ?? 'ignore'),
      env,
    })
    child.unref()
    return child
  } finally {
    if (nothing !== undefined) closeSync(nothing)
  }
}

function listInheritableDescriptors(): number[] {
  if (process.platform !== 'linux') return []
  return readdirSync('/proc/self/fdinfo')
    .map(Number)
    .filter((descriptor) => {
      try {
        const flags = /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'))?.[1]
        return descriptor > 2 && (Number.parseInt(flags ?? '0', 8) & O_CLOEXEC) === 0
      } catch {
        // It was closed after the listing.
        return false
      }
    })
}
