import { createLazyBinding, loadLibrary } from '../../profile/system/index.ts'
import { linuxProcessTable } from './linux.ts'
import { createMacosProcessTable } from './macos.ts'
import { openPosixProcess } from './posix.ts'
import type { ProcessControl } from './process-control.ts'
import { createWindowsProcessOpener } from './windows.ts'

const windows = createLazyBinding(() => createWindowsProcessOpener(loadLibrary))
const macos = createLazyBinding(() => createMacosProcessTable(loadLibrary))

/** Opens one of this user's processes, to control and measure it. Returns null on Windows if the Win32 API cannot be loaded. */
export function openProcess(pid: number): ProcessControl | null {
  if (process.platform === 'win32') return windows()?.(pid) ?? null
  return openPosixProcess(pid, (process.platform === 'darwin' ? macos() : null) ?? linuxProcessTable)
}

/** Reports whether processes can be suspended and measured on this machine. The current process serves as the probe. */
export function detectProcessControlSupport(): { readonly suspends: boolean; readonly measures: boolean } {
  const own = openProcess(process.pid)
  const sample = own?.sample()
  own?.close()
  return { suspends: own !== null, measures: (sample?.residentBytes ?? 0) > 0 }
}
