import { escapeTerminalText, formatCount } from '@askee/core/text'
import type { RecordListing } from '../format/listing.ts'
import type { SecondHeader } from '../format/schema.ts'

const MAX_NAMED = 5
const HELP = 'See askee help researchers/records'

/** Lists a record, with what its author should know before publishing it. */
export function toListing(
  header: SecondHeader,
  bytes: number,
  home: string,
  homeFoundIn: string | null,
): RecordListing {
  const { inventory } = header
  const { withheld, removedFiles, severalVersions } = inventory
  const lost = header.lost - withheld
  const versions = severalVersions
    .slice(0, MAX_NAMED)
    .map(({ name, count }) => `${count} versions of ${name}`)
  const further = severalVersions.length - versions.length
  const remedy = `For a record that can be replayed, run the job again with resume=False. ${HELP}#what-a-record-reveals`
  const warnings = [
    lost > 0 &&
      `the agent no longer has all data of ${formatCount(lost, 'task')}, which therefore cannot be replayed. ${HELP}#missing-data`,
    versions.length > 0 &&
      `the results come from ${versions.join(', ')}${further > 0 ? `, and several of ${formatCount(further, 'other file')}` : ''}, so the record has the earlier ones too. To publish only the latest, run the job again with a new output folder, or in Python with resume=False`,
    withheld > 0 &&
      `the record withholds ${formatCount(withheld, 'task')} whose batch also held an item that the job no longer has. The values of the batch's other items are marked as unverified. ${remedy}`,
    removedFiles > 0 &&
      `the record leaves out ${formatCount(removedFiles, 'shared file')} that only removed items used. The tasks that were sent with such a file cannot be replayed. ${remedy}`,
    homeFoundIn !== null &&
      `the job's own data names your folder ${home}, first in ${homeFoundIn}. Usually the code or the command used an absolute path, such as Path(__file__).parent. To keep it out of the record, use a relative path and run the job again, with a new output folder or in Python with resume=False. ${HELP}#what-a-record-reveals`,
  ]
  const { signer, tasks } = header
  return {
    bytes,
    signer,
    tasks,
    lost,
    ...inventory,
    homeFoundIn,
    warnings: warnings.flatMap((text) => (text ? escapeTerminalText(text) : [])),
  }
}

/** Finds a folder's path in a stream. A task's name may have it without the root. */
export class PathFinder {
  /** The offset of the first match. */
  first: number | undefined
  bytes = 0
  readonly #needles: Buffer[]
  #tail = Buffer.alloc(0)

  constructor(folder: string) {
    const parts = folder.split(/[\\/]/).filter((part) => part !== '' && !part.endsWith(':'))
    const words = parts.length === 1 ? ['', ...parts, ''] : [...parts, '']
    const separators = parts.length === 0 ? [] : folder.includes('\\') ? ['/', '\\'] : ['/']
    this.#needles = separators.map((separator) => Buffer.from(words.join(separator)))
  }

  add(chunk: Buffer): void {
    const text = Buffer.concat([this.#tail, chunk])
    for (const needle of this.#needles) {
      const at = text.indexOf(needle)
      if (at >= 0) this.first ??= this.bytes - this.#tail.byteLength + at
    }
    this.#tail = text.subarray(
      text.byteLength - Math.min(text.byteLength, (this.#needles[0]?.byteLength ?? 1) - 1),
    )
    this.bytes += chunk.byteLength
  }
}
