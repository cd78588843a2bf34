import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Returns a function that detects whether a package manager has replaced the running app with another version.
 * @param folder the folder of the app's `package.json`
 */
export function createUpgradeDetector(folder: string): () => boolean {
  const readVersion = (): unknown => {
    try {
      return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).version
    } catch {
      // The app is being replaced, or was removed.
      return undefined
    }
  }
  const running = readVersion()
  let previous = running
  return () => {
    const [before, installed] = [previous, readVersion()]
    previous = installed
    // The same version must be read twice in a row, so that the installation has had time to finish.
    return installed !== undefined && installed !== running && installed === before
  }
}
