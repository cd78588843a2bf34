import { Difference } from './content.ts'

const MAX_LISTED = 100
const MAX_TEXT_LENGTH = 300

export interface Finding {
  /** The name of the task, unless the difference concerns the whole record. Both fields are untrusted text. */
  readonly task?: string
  readonly problem: string
}

/** Counts the differences, and keeps the first ones. */
export class Findings {
  readonly listed: Finding[] = []
  count = 0

  add(task: string | undefined, problem: string): void {
    const named = task !== undefined && { task: task.slice(0, MAX_TEXT_LENGTH) }
    if (this.count++ < MAX_LISTED) this.listed.push({ ...named, problem: problem.slice(0, MAX_TEXT_LENGTH) })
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
