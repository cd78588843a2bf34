import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

const FILE = process.platform === 'win32' ? 'electron.exe' : 'electron'

/** Finds Electron in the folder that `ASKEE_ELECTRON` names, or on the PATH. */
export function findElectron(): string | undefined {
  const folders = [process.env.ASKEE_ELECTRON ?? '', ...(process.env.PATH ?? '').split(delimiter)]
  return folders
    .filter((folder) => folder !== '')
    .map((folder) => join(folder, FILE))
    .find((file) => existsSync(file))
}
