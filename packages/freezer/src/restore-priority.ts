import { writeFileSync } from 'node:fs'
import { setPriority } from 'node:os'

/**
 * Restores normal priority to a process that is being killed. The process needs CPU time to exit, and at low priority it would
 * wait behind all other processes.
 */
export function restorePriority(pid: number): void {
  for (const attempt of [() => writeFileSync(`/proc/${pid}/autogroup`, '0'), () => setPriority(pid, 0)]) {
    try {
      attempt()
    } catch {
      // Both need root, and not every system has autogroups. The exit then just takes longer.
    }
  }
}
