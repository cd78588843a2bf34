import type { ControlClient, JobFileRole } from '@askee/client'
import { AskeeError, errorCode } from '@askee/core'

/** Chosen files, by their path in the job. */
export type FileSelection = ReadonlyMap<string, File>
export type FileSelectionsByRole = Readonly<Record<JobFileRole, FileSelection>>

const ROLES = ['program', 'shared', 'inputs'] as const
const PARALLEL_UPLOADS = 4
const COMPARED_BYTES = 4 * 1024 * 1024
const { compare } = new Intl.Collator('en', { numeric: true })

/**
 * Adds files to a selection. Hidden files and folders are left out, as `askee run --input-dir` does.
 * @returns also the paths that were refused, because the selection has another file under them
 */
export async function addFilesToSelection(
  before: FileSelection,
  files: readonly File[],
): Promise<{ selection: FileSelection; refused: string[] }> {
  const all = new Map(before)
  const refused: string[] = []
  for (const file of files) {
    const path = file.webkitRelativePath || file.name
    if (/(?:^|\/)\./.test(path)) continue
    const earlier = all.get(path)
    if (earlier === undefined || (await mayReplace(earlier, file))) all.set(path, file)
    else refused.push(path)
  }
  return { selection: new Map([...all].sort(([a], [b]) => compare(a, b))), refused }
}

/** A browser hides a file's folder. The same file was chosen again if the earlier one has changed on disk, or if both are equal. */
async function mayReplace(earlier: File, file: File): Promise<boolean> {
  if (!(await isUnchanged(earlier))) return true
  if (earlier.size !== file.size) return false
  for (let at = 0; at < file.size; at += COMPARED_BYTES) {
    const read = async (one: File) => new Uint8Array(await one.slice(at, at + COMPARED_BYTES).arrayBuffer())
    const [a, b] = [await read(earlier), await read(file)]
    if (a.some((byte, i) => byte !== b[i])) return false
  }
  return true
}

/** A browser refuses to read a file that was modified after the user chose it. */
function isUnchanged(file: File): Promise<boolean> {
  return file
    .slice(0, 1)
    .arrayBuffer()
    .then(
      () => true,
      () => false,
    )
}

/** A job that the user is still setting up. Its files are uploaded, because a browser cannot give the agent their paths. */
export class JobDraft {
  #id: string | undefined
  #uploaded: Partial<Record<JobFileRole, FileSelection>> = {}

  /**
   * Uploads the selections that have changed since the last call.
   * @returns the ID of the job
   * @throws AskeeError `job/changed` if a file has changed on disk since it was chosen
   */
  async upload(
    agent: ControlClient,
    selections: FileSelectionsByRole,
    signal: AbortSignal,
    onProgress: (done: number, all: number) => void,
  ): Promise<string> {
    const id = await this.#open(agent)
    for (const role of ROLES) await inParallel([...selections[role]], signal, assertUnchanged)
    const changed = ROLES.filter((role) => this.#uploaded[role] !== selections[role])
    const all = changed.reduce((sum, role) => sum + selections[role].size, 0)
    let done = 0
    for (const role of changed) {
      delete this.#uploaded[role]
      await agent.clearJobFiles(id, { role })
      await inParallel([...selections[role]], signal, async ([path, file]) => {
        onProgress(done, all)
        await agent.addJobFile(id, role, path, file)
        done++
      })
      this.#uploaded[role] = selections[role]
    }
    return id
  }

  /** Returns the ID of the job to upload to: this draft's previous job if it still exists and is unsent, or else a new one. */
  async #open(agent: ControlClient): Promise<string> {
    if (this.#id !== undefined) {
      const job = await agent.job(this.#id).catch((error: unknown) => {
        if (errorCode(error) !== 'job/unknown') throw error
      })
      if (job && job.state !== 'running' && job.campaigns.length === 0) return job.id
    }
    this.#uploaded = {}
    this.#id = (await agent.createJob()).id
    return this.#id
  }
}

async function assertUnchanged([path, file]: readonly [string, File]): Promise<void> {
  if (!(await isUnchanged(file))) throw new AskeeError('job/changed', path)
}

/**
 * Runs `act` on several items at a time. If a call fails, no further calls start, and the promise rejects once the
 * running calls have ended.
 */
async function inParallel<T>(
  items: T[],
  signal: AbortSignal,
  act: (item: T) => Promise<void>,
): Promise<void> {
  const work = async (): Promise<void> => {
    try {
      for (let item = items.pop(); item !== undefined && !signal.aborted; item = items.pop()) await act(item)
    } finally {
      items.length = 0
    }
  }
  const workers = Array.from({ length: PARALLEL_UPLOADS }, work)
  await Promise.allSettled(workers)
  await Promise.all(workers)
  if (signal.aborted) throw new AskeeError('job/cancelled', 'the upload was cancelled')
}
