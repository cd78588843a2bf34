import { type Digest, digestOf, digestToBytes } from '@askee/core'
import { ByteReader } from '../binary/reader.ts'
import { iterateSections } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { MODULE_HEADER, SECTION_ID } from '../module/model.ts'
import { replaceBranchHints } from '../resumable/branch-hints.ts'

const DIGEST_BYTES = 32
const NAME = new ByteWriter().name('askee.reference').view()
/** The bytes of an optimized module before the reference module's digest. The pass drops a task's own custom sections. */
const PREFIX = [...MODULE_HEADER, SECTION_ID.custom, NAME.length + DIGEST_BYTES, ...NAME]

/**
 * Returns the digest of the unoptimized form of a module from `instrument`. Checkpoints and traces name that digest, so that
 * they move between releases that optimize differently.
 */
export function referenceDigestOf(module: Uint8Array): Digest {
  if (!PREFIX.every((byte, index) => module[index] === byte)) return digestOf(module)
  const digest = module.subarray(PREFIX.length, PREFIX.length + DIGEST_BYTES)
  return Array.from(digest, (byte) => byte.toString(16).padStart(2, '0')).join('') as Digest
}

/** Copies the reference module with new bodies, which are given by function index, and records its digest. */
export function writeOptimizedModule(
  reference: Uint8Array,
  importedFunctions: number,
  bodies: ReadonlyMap<number, Uint8Array>,
): Uint8Array {
  const parts: ArrayLike<number>[] = [PREFIX, digestToBytes(digestOf(reference))]
  for (const { id, start, end } of iterateSections(reference)) {
    const original = reference.subarray(start, end)
    let content = [original]
    if (id === SECTION_ID.custom) content = [replaceBranchHints(original, bodies)]
    if (id === SECTION_ID.code) content = replaceBodies(original, importedFunctions, bodies)
    parts.push(new ByteWriter(8).u8(id).u32(totalLength(content)).view())
    for (const part of content) parts.push(part)
  }
  const out = new ByteWriter(totalLength(parts))
  for (const part of parts) out.bytes(part)
  return out.view()
}

/** Returns the new code section in pieces, so that a large module is copied only once. */
function replaceBodies(
  section: Uint8Array,
  first: number,
  bodies: ReadonlyMap<number, Uint8Array>,
): Uint8Array[] {
  const parts: Uint8Array[] = []
  const reader = new ByteReader(section)
  let copied = 0
  reader.u32()
  for (let index = first; !reader.atEnd; index++) {
    const [start, body] = [reader.pos, bodies.get(index)]
    reader.skip(reader.u32())
    if (body === undefined) continue
    parts.push(section.subarray(copied, start), new ByteWriter(8).u32(body.length).view(), body)
    copied = reader.pos
  }
  return [...parts, section.subarray(copied)]
}

function totalLength(parts: readonly ArrayLike<number>[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0)
}
