/** A job with large inputs and outputs: `fifths.c` prints every fifth block of its input. */
import { execFileSync } from 'node:child_process'
import { randomBytes, randomFillSync } from 'node:crypto'
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { compileNativeAndWasi } from '../../packages/wasi/test/programs/compile.ts'

/** Writes `fifths` and `fifths.wasm` to the folder. Returns false without clang and wasi-libc. */
export function buildFifths(folder: string): boolean {
  const built = compileNativeAndWasi('fifths.c')
  if (built === undefined) return false
  copyFileSync(built.native, join(folder, 'fifths'))
  built.remove()
  writeFileSync(join(folder, 'fifths.wasm'), built.wasi)
  return true
}

/** Empties the subfolders `in` and `out`, and writes distinct inputs that are named by their numbers. */
export function writeInputs(folder: string, first: number, count: number, bytes: number): void {
  for (const name of ['in', 'out']) {
    rmSync(join(folder, name), { recursive: true, force: true })
    mkdirSync(join(folder, name))
  }
  const content = randomBytes(bytes)
  for (let i = 0; i < count; i++)
    writeFileSync(join(folder, 'in', `${first + i}`), randomFillSync(content, 0, 16))
}

/** Throws unless `out` has this many results, each equal to that of the native program. */
export function assertOutputs(folder: string, count: number, hasInputs = true): void {
  const names = readdirSync(join(folder, 'out')).filter((name) => name.endsWith('.out'))
  if (names.length !== count) throw new Error(`expected ${count} results, found ${names.length}`)
  for (const name of names) {
    const number = /\d+/.exec(name)?.[0] ?? ''
    const args = hasInputs ? ['0', join(folder, 'in', number)] : [number]
    const expected = execFileSync(join(folder, 'fifths'), args, { maxBuffer: 2 ** 30 })
    if (!expected.equals(readFileSync(join(folder, 'out', name)))) throw new Error(`${name} is wrong`)
  }
}
