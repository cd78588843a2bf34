import { ByteReader } from '../binary/reader.ts'
import { iterateSections, withSections } from '../binary/sections.ts'
import { SECTION_ID } from './model.ts'

const FUNCTION_NAMES = 1

/** Iterates over the functions in the module's name section. Several may have the same name. */
export function* iterateFunctionNames(module: Uint8Array): Generator<{ name: string; index: number }> {
  for (const { id, start, end } of iterateSections(module)) {
    const reader = new ByteReader(module, start, end)
    if (id !== SECTION_ID.custom || reader.name(end - start) !== 'name') continue
    while (!reader.atEnd && reader.u8() !== FUNCTION_NAMES) reader.skip(reader.u32())
    if (reader.atEnd) continue
    reader.u32()
    for (let left = reader.u32(); left > 0; left--) {
      const index = reader.u32()
      yield { name: reader.name(end - start), index }
    }
  }
}

/** Gives a rewritten module the name section of its original. The functions must have kept their indices. */
export function withNamesOf(module: Uint8Array, original: Uint8Array): Uint8Array {
  const names = iterateSections(original).filter(
    ({ id, start, end }) =>
      id === SECTION_ID.custom && new ByteReader(original, start, end).name(end - start) === 'name',
  )
  return withSections(module, new Map(), [...names.map(({ offset, end }) => original.subarray(offset, end))])
}
