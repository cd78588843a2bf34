import { createWriteStream, existsSync, lstatSync } from 'node:fs'
import { cp, mkdir, readdir, rm } from 'node:fs/promises'
import { dirname, join, relative, sep } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import type { JobFileRole } from '@askee/client'
import { AskeeError, assertDiskSpace, claimingDiskSpace, renameWithRetry, syncFiles } from '@askee/core'

/** File names that Windows treats specially: devices, alternate data streams, and names that it would trim. */
const RESERVED_ON_WINDOWS =
  /[:*?"<>|]|[ .]$|^(?:con|prn|aux|nul|conin\$|conout\$|com[\d¹²³]|lpt[\d¹²³]) *(?:\.|$)/i
/** The prefix of the files in which a run stores its own state. */
const RUN_STATE = '.askee-'

type Subfolder = JobFileRole | 'results' | 'trial'

/** The folder of one job, with subfolders for the program, the inputs, the shared files and the outputs. */
export class JobFolder {
  readonly path: string
  #uploads = 0

  constructor(path: string) {
    this.path = path
  }

  /**
   * Stores one of the job's files atomically.
   * @param path a relative path that the route's schema has already validated
   * @throws AskeeError `job/file`
   */
  async add(role: JobFileRole, path: string, content: Readable): Promise<void> {
    const names = path.split('/')
    const target = join(this.path, role, ...names)
    if (process.platform === 'win32' && names.some((name) => RESERVED_ON_WINDOWS.test(name)))
      throw new AskeeError('job/file', `Windows does not allow the name ${path}`)
    if (role === 'program' && (names.length > 1 || (await this.list(role)).length > 0))
      throw new AskeeError('job/file', 'a job has one program, which is in no folder')
    if (existsSync(target)) throw new AskeeError('job/file', `two files are called ${path}`)
    await this.write(target, content)
  }

  /** Creates or replaces a file atomically. */
  async write(target: string, content: Readable): Promise<void> {
    const part = join(this.path, `upload-${this.#uploads++}.part`)
    try {
      await pipeline(
        content,
        (pieces) => claimingDiskSpace(this.path, pieces),
        createWriteStream(part, { flush: true }),
      )
      await mkdir(dirname(target), { recursive: true })
      await renameWithRetry(part, target)
    } finally {
      await rm(part, { force: true })
    }
  }

  /** Copies the job's own files, but no results. */
  async copyTo(other: JobFolder): Promise<void> {
    const roles = ['program', 'inputs', 'shared'] as const
    let bytes = 0
    for (const role of roles)
      for (const path of await this.list(role)) bytes += lstatSync(join(this.path, role, path)).size
    assertDiskSpace(other.path, bytes)
    for (const role of roles)
      if (existsSync(join(this.path, role)))
        await cp(join(this.path, role), join(other.path, role), { recursive: true })
    await syncFiles([other.path])
  }

  clear(subfolder: Subfolder): Promise<void> {
    return rm(join(this.path, subfolder), { recursive: true, force: true })
  }

  /** The regular files below a subfolder, sorted, with `/` separators. */
  async list(subfolder: Subfolder): Promise<string[]> {
    const root = join(this.path, subfolder)
    const entries = existsSync(root) ? await readdir(root, { recursive: true, withFileTypes: true }) : []
    return entries
      .filter((entry) => entry.isFile() && !entry.name.startsWith(RUN_STATE))
      .map(({ parentPath, name }) => relative(root, join(parentPath, name)).replaceAll(sep, '/'))
      .filter((path) => !path.startsWith(RUN_STATE))
      .sort()
  }
}
