import { concat, decode, digestOf, encode, systemRandom } from '@askee/core'
import { createIdentity, type Identity, signDocument } from '@askee/keys'
import { z } from 'zod'
import {
  EXPORT_MAGIC_BYTES,
  EXPORT_SIGNATURE_DOMAIN,
  type ExportFileItem,
  type ExportFileTrailer,
  encodeExportFilePart,
  exportFileItemSchema,
  exportFileTrailerSchema,
  splitExportFile,
} from '../../src/export/format.ts'
import { createAuditExporter } from '../../src/index.ts'
import type { LogFixture } from './logs.ts'
import { TestNetwork } from './network.ts'

/** Creates an exporter for a log, on a mesh with one witness. */
export async function setupExporter(fixture: LogFixture, owner: Identity = createIdentity(systemRandom)) {
  const network = new TestNetwork()
  const mesh = await network.node(owner)
  const testWitness = await network.addWitness()
  const { checkpointing, standing } = await network.logServices(fixture, { identity: owner, mesh })
  const exporter = createAuditExporter({ ...network.components, ...fixture, checkpointing, identity: owner })
  return { owner, witnessId: testWitness.id, checkpointing, standing, exporter }
}

const envelopeSchema = z.object({
  body: z.instanceof(Uint8Array),
  signer: z.string(),
  signature: z.instanceof(Uint8Array),
})

type Mutable<T> = T extends Uint8Array
  ? T
  : T extends readonly (infer Item)[]
    ? Mutable<Item>[]
    : T extends object
      ? { -readonly [Key in keyof T]: Mutable<T[Key]> }
      : T

type Draft = Mutable<
  Omit<ExportFileTrailer, 'items'> & {
    items: ExportFileItem[]
    previous: ExportFileItem[]
    removals: ExportFileItem[]
  }
>

/** Returns a modified export file. It is re-signed by `signer` if given, and otherwise keeps its old signature. */
export function alterExport(file: Uint8Array, change: (draft: Draft) => void, signer?: Identity): Uint8Array {
  const unframed = splitExportFile(file)
  const envelope = decode(unframed.end, envelopeSchema, file.byteLength)
  const { items: digest, ...body } = decode(envelope.body, exportFileTrailerSchema, file.byteLength)
  const all = unframed.items.map((part) => decode(part, exportFileItemSchema, file.byteLength))
  const of = (kind: ExportFileItem['kind']) => all.filter((item) => item.kind === kind)
  const draft = { ...body, items: of('entry'), previous: of('export'), removals: of('removal') } as Draft
  change(draft)
  const { items, previous, removals, ...rest } = draft
  const begin = concat(
    EXPORT_MAGIC_BYTES,
    ...[...items, ...previous, ...removals].map((item) => encodeExportFilePart('item', encode(item))),
  )
  const end =
    signer === undefined
      ? encode({ ...envelope, body: encode({ ...rest, items: digest }) })
      : signDocument(signer, EXPORT_SIGNATURE_DOMAIN, { ...rest, items: digestOf(begin) })
  return concat(begin, encodeExportFilePart('end', end))
}
