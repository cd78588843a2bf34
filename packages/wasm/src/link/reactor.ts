import { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { decodeModule } from '../module/decode.ts'
import { extendModule } from '../module/extend.ts'
import { EXTERNAL_KIND_FUNCTION, type Module } from '../module/model.ts'
import { I32 } from '../opcodes/types.ts'

/**
 * Converts a WASI reactor (a module without `_start`) into a WASI command, if the reactor exports `run() -> i32`. Some language
 * runtimes are built that way. The added export `start` calls `_initialize` if present, then calls `run`, and passes the result
 * to the import `exit`. Other modules are returned unchanged.
 */
export function convertReactorToCommand(module: Module, start: string, exit: number | undefined): Module {
  const find = (name: string): number | undefined =>
    module.exports.find((one) => one.name === name && one.kind === EXTERNAL_KIND_FUNCTION)?.index
  const run = find('run')
  const type = module.types[module.functions[run ?? -1] ?? -1]
  const isReactor = find(start) === undefined && type?.params.length === 0 && type.results.join() === `${I32}`
  if (!isReactor || exit === undefined) return module
  const body = new ByteWriter(32).u8(0)
  for (const callee of [find('_initialize'), run, exit])
    if (callee !== undefined) body.u8(OP.call).u32(callee)
  return decodeModule(
    extendModule(module, {
      types: [{ params: new Uint8Array(0), results: new Uint8Array(0) }],
      globals: [],
      functions: [{ type: module.types.length, body: body.u8(OP.end).view() }],
      exports: [
        ...module.exports,
        { name: start, kind: EXTERNAL_KIND_FUNCTION, index: module.functions.length },
      ],
    }),
  )
}
