import { writeFileSync } from 'node:fs'
import { setPriority } from 'node:os'

/** Restores normal priority to a process that is being killed, so that it need not wait behind all others to exit. */
export function restorePriority(pid: number): void {
  for (const attempt of [() => writeFileSync(`/proc/${pid}/autogroup`, '0'), () => setPriority(pid, 0)]) {
    try {
      attempt()
    } catch {
      // Both need root, and not every system has autogroups. The exit then just takes longer.
    }
  }
}
