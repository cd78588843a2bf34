import { createHash } from 'node:crypto'
import { type Digest, digestOf } from '@askee/core'
import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import { type EncodedModule, partsOf } from '../instrument/module.ts'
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

/** Returns the reference module with new bodies, which are given by function index, and records its digest. */
export function writeOptimizedModule(
  reference: EncodedModule,
  importedFunctions: number,
  bodies: ReadonlyMap<number, Uint8Array>,
): EncodedModule {
  return { ...replaceBodies(reference, importedFunctions, bodies), head: encodeOptimizedHead(reference) }
}

/** Returns the reference module's `head`, preceded by the digest of that whole module. */
export function encodeOptimizedHead(reference: EncodedModule): Uint8Array {
  const digest = partsOf(reference)
    .reduce((hash, part) => hash.update(part), createHash('sha256'))
    .digest()
  return new ByteWriter()
    .bytes(PREFIX)
    .bytes(digest)
    .bytes(reference.head.subarray(MODULE_HEADER.length))
    .view()
}

/** Returns the module with new bodies, which are given by function index, and with their branch hints. */
export function replaceBodies(
  module: EncodedModule,
  importedFunctions: number,
  bodies: ReadonlyMap<number, Uint8Array>,
): EncodedModule {
  const code: Uint8Array[] = []
  let index = importedFunctions
  for (const chunk of module.code) {
    let copied = 0
    for (const reader = new ByteReader(chunk); !reader.atEnd;) {
      const [start, body] = [reader.pos, bodies.get(index++)]
      reader.skip(reader.u32())
      if (body === undefined) continue
      code.push(chunk.subarray(copied, start), new ByteWriter(8).u32(body.length).view(), body)
      copied = reader.pos
    }
    code.push(chunk.subarray(copied))
  }
  const hints = replaceBranchHints(module.hints ?? { count: 0, entries: new Uint8Array() }, bodies)
  return { ...module, hints, code }
}
