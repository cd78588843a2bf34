import type { ControlClient, JobFileRole } from '@askee/client'
import { AskeeError, errorCode } from '@askee/core'

/** Chosen files, by their path in the job. */
export type FileSelection = ReadonlyMap<string, File>
export type FileSelectionsByRole = Readonly<Record<JobFileRole, FileSelection>>

const ROLES = ['program', 'shared', 'inputs'] as const
const PARALLEL_UPLOADS = 4
const { compare } = new Intl.Collator('en', { numeric: true })

/** Adds files to a selection. Hidden files and folders are left out, as `askee run --input-dir` does. */
export function addFilesToSelection(selection: FileSelection, files: readonly File[]): FileSelection {
  const added = files
    .map((file) => [file.webkitRelativePath || file.name, file] as const)
    .filter(([path]) => !/(?:^|\/)\./.test(path))
  return new Map([...new Map([...selection, ...added])].sort(([a], [b]) => compare(a, b)))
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

/** Throws `job/changed` if a file was modified after the user chose it, which makes the browser refuse to read it. */
async function assertUnchanged([path, file]: readonly [string, File]): Promise<void> {
  await file
    .slice(0, 1)
    .arrayBuffer()
    .catch((cause: unknown) => {
      throw new AskeeError('job/changed', path, {}, { cause })
    })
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
