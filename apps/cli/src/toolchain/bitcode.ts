/**
 * Link-time optimization. A call costs more in a task than in native code, because it is metered, so inlining across
 * files pays off. Object files are ordinary WebAssembly with their LLVM bitcode in a custom section: build tools can
 * inspect them, and a program can always be linked without the bitcode.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { extractCustomRecords, withCustomRecord } from '@askee/wasm'

const SECTION_NAME = 'askee.bitcode'

/** The LLVM code generation options that `setjmp` needs. The linker gets them for link-time optimization. */
const CODE_GENERATOR_FLAGS = ['-wasm-enable-sjlj', '-exception-model=wasm', '-mattr=+exception-handling']

/** Adds the bitcode from which an object file was generated to that file. */
export async function embedBitcode(objectPath: string, bitcode: Uint8Array): Promise<void> {
  await writeFile(objectPath, withCustomRecord(await readFile(objectPath), SECTION_NAME, bitcode))
}

/** Separates a linked program from the LLVM bitcode that was embedded in its object files, including those from archives. */
export function extractBitcode(program: Uint8Array): { records: Uint8Array[]; module: Uint8Array } {
  return extractCustomRecords(program, SECTION_NAME)
}

/**
 * Writes `bitcode` to the folder `scratch`, and returns linker arguments that name it instead of the object files it came
 * from. Archives remain in the arguments; the linker skips those of their members that the bitcode replaces.
 */
export async function replaceObjectsWithBitcode(
  args: readonly string[],
  bitcode: readonly Uint8Array[],
  scratch: string,
): Promise<string[]> {
  const replaced = CODE_GENERATOR_FLAGS.flatMap((flag) => ['-mllvm', flag])
  for (const [index, bytes] of bitcode.entries()) {
    const path = join(scratch, `${index}.bc`)
    await writeFile(path, bytes)
    replaced.push(path)
  }
  for (const arg of args) if (!(await isObjectWithBitcode(arg))) replaced.push(arg)
  return replaced
}

async function isObjectWithBitcode(arg: string): Promise<boolean> {
  if (arg.startsWith('-') || arg.endsWith('.a')) return false
  const bytes = await readFile(arg).catch(() => Buffer.alloc(0))
  return bytes.toString('latin1', 0, 4) === '\0asm' && extractBitcode(bytes).records.length > 0
}
