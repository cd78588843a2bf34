import { iterateSections, replaceSection } from '../binary/sections.ts'
import { readFunctions } from '../lower/sections.ts'
import { decodeModule } from './decode.ts'
import { encodeCodeSection } from './extend.ts'
import { KIND, SECTION_ID, signatureKey, typeOfFunction } from './model.ts'
import { iterateFunctionNames } from './names.ts'

/**
 * Gives functions of `program`, which its name section identifies, the bodies of the exports of `donor` with the same names.
 * Those bodies must refer to nothing but their locals and the memory.
 * @throws Error unless each export matches exactly one function, in name and signature
 */
export function withReplacedFunctions(program: Uint8Array, donor: Uint8Array): Uint8Array {
  const [target, source] = [readFunctions(program), decodeModule(donor)]
  const names = new Set(source.exports.map(({ name }) => name))
  const named = iterateFunctionNames(program).filter(({ name }) => names.has(name))
  const indices = Map.groupBy(named, ({ name }) => name)
  const bodies = new Map<number, Uint8Array>()
  for (const { name, index } of source.exports.filter(({ kind }) => kind === KIND.function)) {
    const signature = signatureKey(typeOfFunction(source, index)!)
    const matches = indices
      .get(name)
      ?.filter((one) => signatureKey(typeOfFunction(target, one.index)!) === signature)
    if (matches?.length !== 1)
      throw new Error(`expected one function ${name} of the same signature, found ${matches?.length ?? 0}`)
    const { start, end } = source.bodies[index - source.importedFunctions]!
    bodies.set(matches[0]!.index, donor.subarray(start, end))
  }
  const code = encodeCodeSection(target, (index) => bodies.get(index))
  return replaceSection(program, iterateSections(program).find(({ id }) => id === SECTION_ID.code)!, code)
}
