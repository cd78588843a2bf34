import { Difference } from './content.ts'
import type { UnlistedFile } from './files.ts'

const MAX_LISTED = 100
const MAX_TEXT_LENGTH = 300

export interface Finding {
  /** The name of the task, unless the difference concerns the whole record. Both fields are untrusted text. */
  readonly task?: string
  readonly problem: string
}

/** Some files, with the paths of the first 100. The paths are untrusted text. */
export interface FileList {
  count: number
  readonly paths: string[]
}

/** Counts the differences, and keeps the first ones. */
export class Findings {
  readonly listed: Finding[] = []
  count = 0
  /** The files that the record does not list. Each misleading one is a difference too. */
  readonly unlisted: Readonly<Record<'ignored' | 'misleading', FileList>> = {
    ignored: { count: 0, paths: [] },
    misleading: { count: 0, paths: [] },
  }

  add(task: string | undefined, problem: string): void {
    const named = task !== undefined && { task: task.slice(0, MAX_TEXT_LENGTH) }
    if (this.count++ < MAX_LISTED) this.listed.push({ ...named, problem: problem.slice(0, MAX_TEXT_LENGTH) })
  }

  addUnlisted({ path, isMisleading }: UnlistedFile): void {
    const list = this.unlisted[isMisleading ? 'misleading' : 'ignored']
    if (list.count++ < MAX_LISTED) list.paths.push(path.slice(0, MAX_TEXT_LENGTH))
    if (isMisleading) this.add(undefined, `${path} was added, and is not signed`)
  }

  /** Adds the {@link Difference} that `check` throws, if any. */
  async attempt(task: string | undefined, check: () => Promise<void>): Promise<void> {
    try {
      await check()
    } catch (error) {
      if (!(error instanceof Difference)) throw error
      this.add(task, error.message)
    }
  }
}
