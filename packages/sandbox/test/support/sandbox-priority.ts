import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { setPriority } from 'node:os'

/** Interval between scans for sandboxed processes. It is long enough for a warden to finish lowering its children's priority. */
const POLL_INTERVAL = 30
const NESTED_POLL_INTERVAL = 200
const ATTEMPTS = 12

/**
 * Moves the sandboxed descendants of `root` out of the idle scheduling class, if permitted, so that tests finish on a
 * busy machine. Returns a function that stops doing so.
 */
export function raiseSandboxPriority(root = process.pid): () => void {
  const left = new Map<number, number>()
  const scan = () => {
    // The wardens may be children of the helper process that starts them.
    for (const warden of childrenOf(root).flatMap((child) => [child, ...childrenOf(child)])) {
      for (const pid of childrenOf(warden)) {
        const times = left.get(pid) ?? ATTEMPTS
        left.set(pid, times - 1)
        if (times > 0) raisePriority(pid)
      }
    }
  }
  const timer = setInterval(scan, POLL_INTERVAL)
  return () => clearInterval(timer)
}

/** Like {@link raiseSandboxPriority}, for the sandboxes of all agents and commands that this process has started. */
export function raiseNestedSandboxPriority(interval = NESTED_POLL_INTERVAL): () => void {
  const descendantsOf = (pid: number): number[] =>
    childrenOf(pid).flatMap((child) => [child, ...descendantsOf(child)])
  const timer = setInterval(() => descendantsOf(process.pid).filter(isIdle).forEach(raisePriority), interval)
  return () => clearInterval(timer)
}

function childrenOf(pid: number): number[] {
  try {
    const tasks = readdirSync(`/proc/${pid}/task`)
    return tasks
      .flatMap((task) => readFileSync(`/proc/${pid}/task/${task}/children`, 'latin1').split(' '))
      .filter(Boolean)
      .map(Number)
  } catch {
    return []
  }
}

function raisePriority(pid: number): void {
  // Check first: spawning a program on every poll would take as long as many tasks.
  if (isIdle(pid))
    spawnSync('chrt', ['--all-tasks', '--other', '--pid', '0', String(pid)], { stdio: 'ignore' })
  for (const attempt of [() => setPriority(pid, 0), () => writeFileSync(`/proc/${pid}/autogroup`, '0')]) {
    try {
      attempt()
    } catch {
      // Unprivileged users may not do this; the test is then just slower.
    }
  }
}

/** Whether the process has the SCHED_IDLE policy (field 41 in proc_pid_stat(5)). */
function isIdle(pid: number): boolean {
  try {
    // The name, which may have spaces, ends with the last parenthesis and is the second field.
    return readFileSync(`/proc/${pid}/stat`, 'latin1').split(') ').at(-1)?.split(' ')[38] === '5'
  } catch {
    return false
  }
}
