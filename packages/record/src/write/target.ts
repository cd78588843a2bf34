import { lstatSync, statSync } from 'node:fs'
import { AskeeError, errorCode, toFileError } from '@askee/core'
import { HEADER_PATH, SIGNATURE_PATH } from '../format/paths.ts'
import { RecordFiles } from '../verify/files.ts'

/** `free`: no file, or an empty one. `stream`: a device, a pipe or a link to an empty file, which a rename would destroy. */
export type Target = 'free' | 'record' | 'stream'

/**
 * Checks that saving a record at a path destroys nothing but an earlier record.
 * @throws AskeeError `file/exists`, `file/is-a-folder`, `file/*`
 */
export async function checkTarget(path: string): Promise<Target> {
  try {
    const stats = statSync(path, { throwIfNoEntry: false })
    if (stats === undefined) return 'free'
    if (stats.isDirectory())
      throw new AskeeError(
        'file/is-a-folder',
        `${path}: this is a folder. Name a file, such as job.crate.zip.`,
        { path },
      )
    if (!stats.isFile()) return 'stream'
    if (stats.size === 0) return lstatSync(path).isSymbolicLink() ? 'stream' : 'free'
    if (await isRecord(path)) return 'record'
    throw new AskeeError(
      'file/exists',
      `${path}: this file is not a record, so it was left as it is. Choose another name, or delete it first.`,
      { path },
    )
  } catch (error) {
    throw toFileError(error, path) ?? error
  }
}

/** An archive that wraps a record in a folder does not count, because it may hold other files too. */
async function isRecord(path: string): Promise<boolean> {
  try {
    using files = await RecordFiles.open(path, [HEADER_PATH, SIGNATURE_PATH])
    return files.use(HEADER_PATH) !== undefined && files.use(SIGNATURE_PATH) !== undefined
  } catch (error) {
    if (errorCode(error) === 'record/invalid') return false
    throw error
  }
}
