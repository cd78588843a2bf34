/**
 * Supports link-time optimization. Calls are metered, so they cost more in a task than in native code, and inlining across
 * files pays off. Each object file is ordinary WebAssembly that carries its LLVM bitcode in a custom section. Build tools can
 * therefore inspect object files, and a program can always be linked without the bitcode.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { extractCustomSectionRecords, withCustomSectionRecord } from '@askee/wasm'

const SECTION_NAME = 'askee.bitcode'

/** Code generation options for `setjmp`. The linker needs them too, because link-time optimization generates code there. */
const CODE_GENERATOR_FLAGS = ['-wasm-enable-sjlj', '-exception-model=wasm', '-mattr=+exception-handling']

/** Embeds an object file's LLVM bitcode in that file, as a custom section. */
export async function embedBitcode(objectPath: string, bitcode: Uint8Array): Promise<void> {
  await writeFile(objectPath, withCustomSectionRecord(await readFile(objectPath), SECTION_NAME, bitcode))
}

/** Splits a linked program into the WebAssembly module and the embedded LLVM bitcode of each object file or archive member. */
export function extractBitcode(program: Uint8Array): { records: Uint8Array[]; module: Uint8Array } {
  return extractCustomSectionRecords(program, SECTION_NAME)
}

/**
 * Writes each element of `bitcode` to a file in the folder `scratch`. Returns linker arguments in which these files replace
 * the original object files. Archives remain in the arguments; the linker skips any archive member that the bitcode replaces.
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
