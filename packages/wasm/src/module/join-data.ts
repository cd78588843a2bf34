import { ByteReader } from '../binary/reader.ts'
import { iterateSections, replaceSection, type SectionRange } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import { SECTION_ID } from './model.ts'

/** The maximum number of data segments that engines accept, and hence that compilers emit. */
const MAX_SEGMENTS = 100_000

interface Segment {
  /** Memory address of the segment's first byte. */
  readonly at: number
  readonly to: number
  /** Offset of the segment's bytes in the module. */
  readonly start: number
  readonly end: number
}

/**
 * Merges neighboring data segments, closest first, until their number is within the admission limit. Go programs need this: the
 * Go linker leaves out runs of zeros, which splits the data into up to 100,000 segments.
 *
 * The module is returned unchanged if it is already within the limit, if its segments overlap, or if its code may refer to
 * segments by index.
 *
 * @throws AskeeError `wasm/malformed`
 */
export function withMergedDataSegments(module: Uint8Array): Uint8Array {
  const sections = [...iterateSections(module)]
  const data = sections.find(({ id }) => id === SECTION_ID.data)
  if (data === undefined || sections.some(({ id }) => id === SECTION_ID.dataCount)) return module
  const segments = readDisjointSegments(module, data)
  const excess = segments.length - ADMISSION_LIMITS.dataSegments
  if (excess <= 0) return module

  const gaps = Float64Array.from(segments.slice(1), ({ at }, index) => at - (segments[index] as Segment).to)
  const widest = gaps.toSorted()[excess - 1] as number
  const zeros = gaps.reduce((sum, gap) => sum + (gap <= widest ? gap : 0), 0)
  if (module.byteLength + zeros > ADMISSION_LIMITS.moduleBytes) return module
  const groups: Segment[][] = []
  segments.forEach((segment, index) => {
    if (index > 0 && (gaps[index - 1] as number) <= widest) groups.at(-1)?.push(segment)
    else groups.push([segment])
  })

  const content = new ByteWriter(data.end - data.start + zeros).u32(groups.length)
  for (const group of groups) writeJoined(content, module, group)
  return replaceSection(module, data, content.view())
}

/** Returns the data segments sorted by address, or none if they overlap or an address is not constant. */
export function readDisjointSegments(module: Uint8Array, { start, end }: SectionRange): readonly Segment[] {
  const reader = new ByteReader(module, start, end)
  const count = reader.u32()
  if (count > MAX_SEGMENTS) return []
  const segments: Segment[] = []
  while (segments.length < count) {
    if (reader.u8() !== 0 || reader.u8() !== 0x41) return []
    const at = reader.s32() >>> 0
    if (reader.u8() !== 0x0b) return []
    const length = reader.u32()
    const from = reader.pos
    reader.skip(length)
    segments.push({ at, to: at + length, start: from, end: reader.pos })
  }
  segments.sort((one, other) => one.at - other.at)
  const isApart = segments.every(({ at }, index) => at >= (segments[index - 1]?.to ?? 0))
  return isApart ? segments : []
}

function writeJoined(out: ByteWriter, module: Uint8Array, group: readonly Segment[]): void {
  const [first, last] = [group[0], group.at(-1)] as [Segment, Segment]
  const length = last.to - first.at
  out.u8(0).u8(0x41).s32(first.at).u8(0x0b).u32(length)
  let at = first.at
  for (const segment of group) {
    out.bytes(new Uint8Array(segment.at - at)).range(module, segment.start, segment.end)
    at = segment.to
  }
}
