import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync, readdirSync, readFileSync } from 'node:fs'

const O_CLOEXEC = 0o2000000

/**
 * Starts a process that outlives this one and inherits none of its files. On Linux, Chromium leaves the sockets to its helper
 * processes inheritable, and those helpers exit only when the last copy of their socket is closed.
 */
export function spawnDetached(
  file: string,
  args: readonly string[],
  {
    stdin,
    stderr,
    env = process.env,
  }: { readonly stdin?: 'pipe'; readonly stderr?: number; readonly env?: NodeJS.ProcessEnv } = {},
): ChildProcess {
  const stdio: ('ignore' | 'pipe' | number)[] = [stdin ?? 'ignore', 'ignore', stderr ?? 'ignore']
  const inheritable = listInheritableDescriptors()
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
