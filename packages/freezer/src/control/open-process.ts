import { bindOnce, loadLibrary } from '@askee/profile/system'
import { linuxProcesses } from './linux.ts'
import { macosProcesses } from './macos.ts'
import { openPosixProcess } from './posix.ts'
import type { ProcessControl } from './process-control.ts'
import { windowsProcesses } from './windows.ts'

const windows = bindOnce(() => windowsProcesses(loadLibrary))
const macos = bindOnce(() => macosProcesses(loadLibrary))

/** Opens a process of this user for control. Returns null on Windows if the Win32 API cannot be loaded. */
export function openProcess(pid: number): ProcessControl | null {
  if (process.platform === 'win32') return windows()?.(pid) ?? null
  return openPosixProcess(pid, (process.platform === 'darwin' ? macos() : null) ?? linuxProcesses)
}

/** Reports whether processes can be suspended and measured on this machine, by opening the current process. */
export function processCapabilities(): { readonly suspends: boolean; readonly measures: boolean } {
  const own = openProcess(process.pid)
  const sample = own?.sample()
  own?.close()
  return { suspends: own !== null, measures: (sample?.residentBytes ?? 0) > 0 }
}
