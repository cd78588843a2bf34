/** System calls on Windows and macOS. This entry point is small, because the freezer's watcher process loads it. */
import { loadLibrary } from './library.ts'
import { createMacosSensors } from './macos.ts'
import type { SystemSensors } from './sensors.ts'
import { createWindowsSensors } from './windows.ts'

export { createLazyBinding, type LibraryLoader, loadLibrary } from './library.ts'

/** This system's sensors; null on Linux, which has files and D-Bus instead. */
export const systemSensors: SystemSensors | null =
  process.platform === 'win32'
    ? createWindowsSensors(loadLibrary)
    : process.platform === 'darwin'
      ? createMacosSensors(loadLibrary)
      : null
