import { existsSync, lstatSync, readdirSync, realpathSync, rmdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { AskeeError, errorCode, shellQuote } from '@askee/core'
import { lockDirectory } from '@askee/store'
import { treatmentOf } from './layout.ts'
import { agentPaths } from './paths.ts'

/** The paths of the agent's files, relative to the data directory. */
const RELATIVE = agentPaths('.', 'control.sock')

/**
 * Whether `directory` is an agent's data directory, even an incomplete one. At least two of the agent's files must be
 * present, because any single name may also occur in a user's project.
 */
export function isDataDirectory(directory: string): boolean {
  const { generations, storeKey, deviceKey, passphraseKey, consents, audit } = RELATIVE
  const markers = [generations, storeKey, deviceKey, passphraseKey, consents, audit]
  return markers.filter((path) => isFile(join(directory, path))).length >= 2
}

/** Whether an agent creates an entry of this name in its data directory. The files of the lock do not count. */
export function isAgentFile(name: string): boolean {
  const { belongsTo } = treatmentOf(name)
  return belongsTo === 'node' || belongsTo === 'machine'
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile()
}

/** Whether an agent holds the lock of this data directory. */
export function isDataDirectoryLocked(directory: string): boolean {
  if (!isFile(join(directory, RELATIVE.generations))) return false
  try {
    lockDirectory(directory)()
    return false
  } catch (error) {
    if (errorCode(error) === 'store/in-use') return true
    throw error
  }
}

/**
 * Deletes everything that an agent created in its data directory, including its keys. Then removes the directory if it is
 * empty.
 * @returns the names of the entries that were kept because no agent created them
 * @throws AskeeError `store/in-use` while an agent runs there; `agent/not-erased` if an entry is a symbolic link. The link's
 *   target may hold unrelated files, so the user must delete the target by hand
 */
export function eraseData(directory: string): string[] {
  const links: string[] = []
  // Held throughout: an agent that started meanwhile would lose the files that it had just opened.
  const release = lockDirectory(directory)
  try {
    for (const name of readdirSync(directory)) {
      if (!isAgentFile(name)) continue
      const path = join(directory, name)
      if (lstatSync(path).isSymbolicLink() && holdsData(path)) links.push(path)
      else rmSync(path, { recursive: true, force: true })
    }
  } finally {
    release()
  }
  rmSync(join(directory, RELATIVE.lock), { force: true })
  if (links.length > 0) {
    const paths = links.map((link) => realpathSync(link))
    const text = `Data behind symbolic links was not erased: ${links.join(', ')}. Everything else was. Check that nothing else is stored there, then delete it: rm -r ${paths.map(shellQuote).join(' ')}`
    throw new AskeeError('agent/not-erased', text, { paths })
  }
  const left = readdirSync(directory)
  try {
    if (left.length === 0) rmdirSync(directory)
  } catch {
    // A mount point, a symbolic link or the current directory cannot be removed this way. It is empty, which is enough.
  }
  return left
}

/** Whether a symbolic link leads to a file or directory, as opposed to nothing or a device such as /dev/null. */
function holdsData(link: string): boolean {
  if (!existsSync(link)) return false
  const target = lstatSync(realpathSync(link))
  return target.isFile() || target.isDirectory()
}
