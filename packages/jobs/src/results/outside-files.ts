/** Protects the user's files outside the working directory, where only a parameter's value has chosen a destination. */
import { lstatSync } from 'node:fs'
import { resolve } from 'node:path'
import { orUndefined, renameWithRetrySync } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { usageError } from '../errors.ts'
import { type Emit, warning } from '../events.ts'
import { CopyRecord } from './copy-record.ts'

const MAX_LISTED = 10

interface Destination {
  readonly pattern: string
  readonly path: string
}

export class OutsideFiles {
  /** The working directory's record lists these files too, so that a rerun with a new output folder knows them. */
  readonly record: CopyRecord
  readonly #jobRecord: CopyRecord
  readonly #targets: ReadonlySet<string>

  /**
   * @param jobRecord the record in the output folder, or else in the working directory
   * @throws AskeeError `cli/usage` if the output folder's record shows that Askee did not write an existing destination
   */
  constructor(
    destinations: readonly Destination[],
    jobRecord: CopyRecord,
    { root, outputDir, emit }: { root: string; outputDir: string | undefined; emit: Emit },
  ) {
    const patterns = [...new Set(destinations.map(({ pattern }) => pattern))]
    this.record = outputDir === undefined ? jobRecord : new CopyRecord(root, patterns)
    this.#jobRecord = jobRecord
    this.#targets = new Set(destinations.map(({ path }) => resolve(root, path)))
    if (destinations.length === 0) return
    // Otherwise an unknown file may well be a result from before the record began.
    const canTell = outputDir !== undefined && !jobRecord.isLate
    const foreign = canTell ? destinations.filter(({ path }) => this.#isUnknown(resolve(root, path))) : []
    if (foreign.length > 0)
      throw usageError(
        `a value would overwrite a file outside the working directory that Askee does not remember writing: ${listPaths(foreign)}. Correct the value, or move or delete the file`,
      )
    const pattern = escapeTerminalText(patterns[0] ?? '')
    const text = `results go outside the working directory, to ${listPaths(destinations)}. To refuse such values, write ./${pattern}`
    emit(warning('outside-folder', text))
  }

  has(target: string): boolean {
    return this.#targets.has(target)
  }

  /** Renames a file that is about to be replaced, unless Askee wrote it. */
  backUp(target: string, emit: Emit): void {
    if (!this.has(target) || !this.#isUnknown(target)) return
    let number = 1
    while (exists(`${target}.~${number}~`)) number++
    const backup = `${target}.~${number}~`
    renameWithRetrySync(target, backup)
    const text = `Askee does not remember writing ${target}, so its earlier content is kept as ${backup}`
    emit(warning('outside-folder', escapeTerminalText(text)))
  }

  #isUnknown(target: string): boolean {
    return exists(target) && !this.#jobRecord.hasWritten(target) && !this.record.hasWritten(target)
  }
}

/** A dangling link exists too. */
function exists(path: string): boolean {
  return orUndefined(() => lstatSync(path)) !== undefined
}

function listPaths(destinations: readonly Destination[]): string {
  const paths = destinations.slice(0, MAX_LISTED).map(({ path }) => escapeTerminalText(path))
  const more = destinations.length - paths.length
  return `${paths.join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}
