import type { ProcessControl } from './process-control.ts'

/** What a Unix system reports about its processes. */
export interface ProcessTable {
  /** The process's start time, which detects pid reuse. Null if it is unknown. */
  startTime(pid: number): string | null
  sample(pid: number): ReturnType<ProcessControl['sample']>
  isRunning(pid: number): boolean
}

export function openPosixProcess(pid: number, table: ProcessTable): ProcessControl {
  const startTime = table.startTime(pid)
  const isSame = (): boolean => table.startTime(pid) === startTime
  const send = (signal: NodeJS.Signals): void => {
    try {
      if (isSame()) process.kill(pid, signal)
    } catch {
      // The process has exited.
    }
  }
  return {
    suspend: () => send('SIGSTOP'),
    resume: () => send('SIGCONT'),
    kill: () => send('SIGKILL'),
    isRunning: () => table.isRunning(pid),
    sample: () => (isSame() ? table.sample(pid) : null),
    close() {},
  }
}
