import { AskeeError, digestOf, orUndefined, parse } from '@askee/core'
import { publicKeyFromNodeId, verifySignature } from '@askee/keys'
import { z } from 'zod'
import { asBuffer, invalidRecord } from '../bytes.ts'
import { HEADER_PATH, indexPath, SIGNATURE_PATH } from '../format/paths.ts'
import {
  FORMAT_VERSION,
  type Header,
  headerSchema,
  type Line,
  lineSchemaOf,
  MAX_JSON_BYTES,
  signedBytesOf,
} from '../format/schema.ts'
import { INDEX_PROGRESS } from '../progress.ts'
import type { RecordFiles } from './files.ts'

const laterVersionSchema = z.object({ version: z.int().gt(FORMAT_VERSION) })

async function readWhole(files: RecordFiles, path: string): Promise<Buffer> {
  const file = files.use(path)
  if (file === undefined) throw invalidRecord(`this is not a complete record: it has no ${path}`)
  if (file.size > MAX_JSON_BYTES) throw invalidRecord(`${path}: expected at most ${MAX_JSON_BYTES} bytes`)
  return asBuffer(await file.read(0, file.size))
}

function parseJson<Schema extends z.ZodType>(path: string, text: string, schema: Schema): z.output<Schema> {
  try {
    return parse(JSON.parse(text), schema)
  } catch (error) {
    throw invalidRecord(
      `${path}: ${error instanceof AskeeError ? error.message.slice(0, 200) : 'expected JSON'}`,
    )
  }
}

/** @throws AskeeError `record/invalid`, `record/newer` */
export async function readHeader(files: RecordFiles): Promise<{ header: Header; isSigned: boolean }> {
  const bytes = await readWhole(files, HEADER_PATH)
  const later = orUndefined(() => parseJson(HEADER_PATH, bytes.toString(), laterVersionSchema))
  if (later !== undefined)
    throw new AskeeError(
      'record/newer',
      `the record has version ${later.version}, which needs a newer Askee: askee update`,
    )
  const header = parseJson(HEADER_PATH, bytes.toString(), headerSchema)
  const signature = await readWhole(files, SIGNATURE_PATH)
  return {
    header,
    isSigned: verifySignature(publicKeyFromNodeId(header.signer), signedBytesOf(bytes), signature),
  }
}

/**
 * @param onChanged receives each file that does not have its digest
 * @throws AskeeError `record/invalid`
 */
export async function* readIndex(
  files: RecordFiles,
  { index, version }: Header,
  onChanged: (path: string) => void,
): AsyncGenerator<Line> {
  for (const [number, digest] of index.entries()) {
    INDEX_PROGRESS.publish(undefined)
    const path = indexPath(number)
    const bytes = await readWhole(files, path)
    if (digestOf(bytes) !== digest) onChanged(path)
    for (let at = 0; at < bytes.byteLength;) {
      const end = bytes.indexOf('\n', at) + 1 || bytes.byteLength
      yield parseJson(path, bytes.toString('utf8', at, end), lineSchemaOf(version))
      at = end
    }
  }
}
