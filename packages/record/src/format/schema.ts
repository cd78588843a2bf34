/** The JSON of a record, in versions 1 and 2. */
import { digestField, nodeIdField, trapCodeField } from '@askee/compute-protocol/fields'
import { concat, utf8 } from '@askee/core'
import { GIB, MIB } from '@askee/core/units'
import { z } from 'zod'
import { inventorySchema } from './listing.ts'

/** Also covers every byte of the table and of the plain values: see this package's README before you change one. */
export const FORMAT_VERSION = 2
/** The size limit of `record.json`, and of each file of the index. */
export const MAX_JSON_BYTES = 64 * MIB
export const MAX_FRAME_BYTES = 32 * MIB
/** Data with more files is stored whole. */
export const MAX_FILES = 250_002
export const MAX_NAME_LENGTH = 32_768

const count = z.int().min(0)
const size = count.max(16 * GIB)
const label = z.string().max(2000)

/** A file in the record. One without a path was left out. */
const fileSchema = z.strictObject({ bytes: size, sha256: digestField, path: label.optional() })
export type FileRef = z.output<typeof fileSchema>

/** A module, an input, an output or shared data. Without `stored`, the agent no longer had it. */
const contentSchema = z.strictObject({
  sha256: digestField,
  stored: z
    .strictObject({
      bytes: size,
      /** Everything but the contents of its files, in base64 or as a file. Without a frame, the data is its only file. */
      frame: z.union([z.base64().max(65_536), fileSchema.required()]).optional(),
      files: z.array(fileSchema).max(MAX_FILES),
    })
    .optional(),
})
export type Content = z.output<typeof contentSchema>

/** Begins a campaign. Its receipts follow, and then every one of its tasks in order. */
const partSchema = z.strictObject({
  type: z.literal('part'),
  manifest: z.base64().max(32_768),
  assurance: z.enum(['strict', 'audited', 'adaptive', 'checked']),
  loweredF: count.max(10).optional(),
  okExit: z.array(z.int()).max(1000),
  module: contentSchema,
  shared: contentSchema.optional(),
})
export type PartLine = z.output<typeof partSchema>

const resultSchema = z.strictObject({
  output: contentSchema,
  trap: trapCodeField,
  fuel: z.string().regex(/^(?:0|[1-9]\d{0,18})$/),
  cpuTimeMs: count.optional(),
  decidedBy: z.enum(['volunteers', 'majority', 'referee', 'checker', 'own']),
  /** How many volunteers returned this result, and how many of their receipts the record has. */
  volunteers: count.max(65_535),
  receipts: count.max(65_535),
  /** Whether a volunteer continued from another's checkpoint. */
  isResumed: z.literal(true).optional(),
})
export type RecordedResult = z.output<typeof resultSchema>

const firstTaskSchema = z.strictObject({
  type: z.literal('task'),
  name: z.string().max(MAX_NAME_LENGTH),
  input: contentSchema,
  result: resultSchema.optional(),
  failure: z.enum(['time', 'memory', 'volunteer-time', 'volunteer-memory', 'module', 'engine']).optional(),
})
const taskSchema = firstTaskSchema.extend({
  /** The plain values of a batch whose input and output are withheld. They rest on the signer's word. */
  excerpt: contentSchema.optional(),
})
export type TaskLine = z.output<typeof taskSchema>

const otherLineSchemas = [
  partSchema,
  z.strictObject({ type: z.literal('receipts'), document: z.base64().max(131_072) }),
  /** A task that a later part of the job replaced. */
  z.strictObject({ type: z.literal('replaced'), input: digestField }),
] as const
const firstLineSchema = z.discriminatedUnion('type', [...otherLineSchemas, firstTaskSchema])
export const lineSchema = z.discriminatedUnion('type', [...otherLineSchemas, taskSchema])
export type Line = z.output<typeof lineSchema>

export function lineSchemaOf(version: Header['version']): z.ZodType<Line> {
  return version === 1 ? firstLineSchema : lineSchema
}

const generatedSchema = z.strictObject({ table: digestField, page: digestField, metadata: digestField })

const firstHeaderSchema = z.strictObject({
  format: z.literal('askee-record'),
  version: z.literal(1),
  signer: nodeIdField,
  created: z.iso.datetime(),
  askee: z.string().max(64),
  job: digestField,
  title: label,
  program: label,
  authors: z.array(label).max(100),
  license: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9.+-]{0,63}$/)
    .optional(),
  tasks: count,
  /** The results that cannot be replayed, because the record lacks some of their data. */
  lost: count,
  /** Tasks that were planned but never sent. */
  unsent: count,
  volunteers: z.strictObject({ count, names: z.array(label).max(100_000) }),
  /** The digests of the index's files, in order. */
  index: z.array(digestField).min(1).max(100_000),
  /** The digests of the files that are generated from the rest. */
  generated: generatedSchema,
})

export const secondHeaderSchema = firstHeaderSchema.extend({
  version: z.literal(2),
  /** The revision of the page's and the metadata's text. */
  wording: count,
  /** When the job's last part ended. */
  ended: z.iso.datetime().optional(),
  /** The ORCID iD of each author who has one, in the order of `authors`. */
  orcids: z
    .array(
      z
        .string()
        .regex(/^(?:\d{4}-){3}\d{3}[\dX]$/)
        .nullable(),
    )
    .max(100),
  inventory: inventorySchema,
  generated: generatedSchema.extend({ values: digestField.optional() }),
})

export const headerSchema = z.discriminatedUnion('version', [firstHeaderSchema, secondHeaderSchema])
export type Header = z.output<typeof headerSchema>
export type SecondHeader = z.output<typeof secondHeaderSchema>
/** The part of the header that the generated files of every version show. */
export type About = Omit<Header, 'generated'>
export type SecondAbout = Omit<SecondHeader, 'generated'>

/** What `record.sig` signs. The prefix keeps a record from passing for another of the node's documents. */
export function signedBytesOf(header: Uint8Array): Uint8Array {
  return concat(utf8('askee/record/1\0'), header)
}
