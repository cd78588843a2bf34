/** What a record publishes, for its author to review. */
import { z } from 'zod'

/**
 * `code`: the researcher's own. `items`: a function's pickled calls, which include its `variables`.
 * `leftOut`: files that the record names only by digest.
 */
export const CONTENT_KINDS = [
  'program',
  'code',
  'packages',
  'shared',
  'inputs',
  'variables',
  'items',
  'results',
  'volunteers',
  'receipts',
  'runtime',
  'leftOut',
] as const
export const MAX_ENTRIES = 1000
export const MAX_ENTRY_NAME_LENGTH = 300

const count = z.int().min(0)
const name = z.string().max(MAX_ENTRY_NAME_LENGTH)

const groupSchema = z.strictObject({
  kind: z.enum(CONTENT_KINDS),
  count,
  bytes: count,
  /** The first of the `count` files, packages or names. */
  entries: z.array(z.strictObject({ name, version: name.optional(), bytes: count })).max(MAX_ENTRIES),
})
export type ContentGroup = z.output<typeof groupSchema>

/** The part of the listing that the header stores. */
export const inventorySchema = z.strictObject({
  /** The tasks that are named only by digests, because their batch also has an item that the job has removed. */
  withheld: count,
  /** The shared files that are left out, because only removed items used them. */
  removedFiles: count,
  /** The programs, functions and files of which the results used more than one version. */
  severalVersions: z.array(z.strictObject({ name, count })).max(MAX_ENTRIES),
  contents: z.array(groupSchema).max(CONTENT_KINDS.length),
})
export type Inventory = z.output<typeof inventorySchema>

export interface RecordListing extends Inventory {
  /** The size of the archive. */
  readonly bytes: number
  /** The node id with which it is signed. */
  readonly signer: string
  readonly tasks: number
  /** The results that cannot be replayed, because the agent no longer has all their data. */
  readonly lost: number
  /** The first file that has the path of the user's home folder. */
  readonly homeFoundIn: string | null
  readonly warnings: string[]
}
