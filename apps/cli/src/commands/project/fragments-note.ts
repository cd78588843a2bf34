import { makeCommandsPasteable } from '../../terminal/hints.ts'

/** What a project's owner takes on by inviting. The sizes are the project's quotas in `@askee/personality/fragments`. */
export function describeProjectFragments(): string {
  return makeCommandsPasteable(
    "This computer keeps its volunteers' encrypted backups, in up to 4 MiB of memory and 32 MiB of disk, unless you run: askee personality fragments off",
  )
}
