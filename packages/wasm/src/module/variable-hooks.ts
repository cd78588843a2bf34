/** Lets the WASI adapter see which environment variables a program asks for, since WASI hands over all of them at once. */
import { ByteReader } from '../binary/reader.ts'
import { iterateSections, replaceSection } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { readLoweredType } from '../lower/instructions.ts'
import { readFunctions } from '../lower/sections.ts'
import { I32 } from '../opcodes/types.ts'
import { encodeCodeSection } from './extend.ts'
import { KIND, SECTION_ID, typeOfFunction } from './model.ts'
import { iterateFunctionNames } from './names.ts'

/** As the second argument of `environ_sizes_get`, these announce a name. Must match packages/wasi/assembly/observed.ts. */
const [READS, CHANGES] = [-0x2000_0000, -0x1000_0000]
const EMPTY_BLOCK = 0x40
/** The hooked functions of the C library, which Rust uses too, and of Go. */
const HOOKS = new Map([
  ['getenv', READS],
  ['setenv', CHANGES],
  ['putenv', CHANGES],
  ['unsetenv', CHANGES],
  ['syscall.Getenv', READS],
  ['syscall.Setenv', CHANGES],
  ['syscall.Unsetenv', CHANGES],
])

/**
 * Makes each of these functions begin with a call that announces its first argument. A program without their names is returned
 * unchanged.
 * @throws AskeeError `wasm/*`
 */
export function withVariableHooks(program: Uint8Array): Uint8Array {
  const named = [...iterateFunctionNames(program).filter(({ name }) => HOOKS.has(name))]
  if (named.length === 0) return program
  const module = readFunctions(program)
  const imports = module.imports.filter(({ kind }) => kind === KIND.function)
  const announce = imports.findIndex(({ name }) => name === 'environ_sizes_get')
  if (announce < 0) return program
  const bodies = new Map<number, Uint8Array>()
  for (const { name, index } of named) {
    const body = module.bodies[index - module.importedFunctions]
    if (body === undefined || typeOfFunction(module, index)?.params[0] !== I32) continue
    const reader = new ByteReader(program, body.start, body.end)
    for (let groups = reader.u32(); groups > 0; groups--) {
      reader.u32()
      readLoweredType(reader)
    }
    const code = new ByteWriter().range(program, body.start, reader.pos)
    const write = name.startsWith('syscall.') ? writeGoHook : writeCHook
    write(code, HOOKS.get(name) as number, announce)
    bodies.set(index, code.range(program, reader.pos, body.end).view())
  }
  const section = iterateSections(program).find(({ id }) => id === SECTION_ID.code)!
  return replaceSection(
    program,
    section,
    encodeCodeSection(module, (index) => bodies.get(index)),
  )
}

function writeCHook(code: ByteWriter, action: number, announce: number): void {
  code.op(OP.localGet, 0).u8(OP.i32Const).s32(action).op(OP.call, announce).u8(OP.drop)
}

/** Go's only parameter is 0 unless the function resumes. A string's address and length follow the return address on its stack. */
function writeGoHook(code: ByteWriter, action: number, announce: number): void {
  code.op(OP.localGet, 0).bytes([OP.i32Eqz, OP.if, EMPTY_BLOCK])
  for (const offset of [8, 16]) code.op(OP.globalGet, 0).bytes([OP.i32Load, 2, offset])
  code.u8(OP.i32Const).s32(action).u8(OP.i32Or).op(OP.call, announce).bytes([OP.drop, OP.end])
}
