import { z } from 'zod'
import { post } from '../route.ts'

export const recordOptionsSchema = z.strictObject({
  /** Files of inputs and of shared data above this size are left out, and named by their digests. */
  maxInputBytes: z.int().min(0).optional(),
  /** Each is a name, optionally with an ORCID: `Name <https://orcid.org/0000-0002-1825-0097>`. */
  authors: z.array(z.string().min(1).max(200)).max(100).optional(),
  license: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9.+-]{0,63}$/, 'expected an SPDX identifier, such as CC-BY-4.0')
    .optional(),
})

const savingOptionsSchema = recordOptionsSchema.extend({
  /** The version of the format. */
  version: z.literal(2, 'only version 2 of the record format is written').optional(),
})

const listingOptionsSchema = recordOptionsSchema.extend({
  /** How many names to list for each kind of content. Default: as many as the record's own page lists. */
  maxEntries: z.int().min(0).optional(),
})

const contentGroupSchema = z.object({
  /** `leftOut` is no content: the record names those files only by their digests. */
  kind: z.enum([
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
  ]),
  count: z.int(),
  bytes: z.int(),
  /** The first of the `count` files, packages or names. Receipts have no names. */
  entries: z.array(z.object({ name: z.string(), version: z.string().optional(), bytes: z.int() })),
})
export type ContentGroupView = z.output<typeof contentGroupSchema>

const recordListingSchema = z.object({
  /** The size of the archive. */
  bytes: z.int(),
  /** The node id with which it is signed. */
  signer: z.string(),
  tasks: z.int(),
  contents: z.array(contentGroupSchema),
  /** The tasks that cannot be replayed, because the agent no longer has all their data. */
  lost: z.int(),
  /** The tasks that are named only by digests, because their batch also has an item that the job has removed. */
  withheld: z.int(),
  /** The shared files that are left out, because only removed items used them. */
  removedFiles: z.int(),
  /** The programs, functions and files of which the results used more than one version. */
  severalVersions: z.array(z.object({ name: z.string(), count: z.int() })),
  /** The first file that has the path of the user's home folder. */
  homeFoundIn: z.string().nullable(),
  /** The previous five fields as English sentences. */
  warnings: z.array(z.string()),
})
export type RecordListingView = z.output<typeof recordListingSchema>

export const recordRoutes = {
  /** @throws AskeeError `compute/running`, `record/unavailable` */
  jobRecord: post('/v1/campaigns/:id/record', {
    summary: "The signed record of a campaign's whole job, as a ZIP archive",
    body: savingOptionsSchema,
    isBodyOptional: true,
    response: 'bytes',
    client:
      (send) =>
      async (id: string, body: z.input<typeof savingOptionsSchema> = {}) =>
        (await send({ params: { id }, body })).parts(),
  }),
  /** @throws AskeeError `compute/running`, `record/unavailable` */
  jobRecordListing: post('/v1/campaigns/:id/record/listing', {
    summary: "Lists what the record of a campaign's whole job would publish, and writes nothing",
    body: listingOptionsSchema,
    isBodyOptional: true,
    response: recordListingSchema,
  }),
}
