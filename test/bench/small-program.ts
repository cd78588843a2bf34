import { writeFileSync } from 'node:fs'
import { compileNativeAndWasi } from '../../packages/wasi/test/programs/compile.ts'
import type { BuiltProgram } from '../platform/programs/build.ts'

/** Builds a program of adjustable length. A smoke run uses it instead of the third-party ones, which take minutes to build. */
export function buildSmallProgram(): BuiltProgram {
  const built = compileNativeAndWasi('mix.c')
  if (built === undefined) throw new Error('a smoke run needs clang and wasi-libc')
  process.once('exit', built.remove)
  const wasm = `${built.native}.wasm`
  writeFileSync(wasm, built.wasi)
  return {
    name: 'mix',
    native: built.native,
    wasm,
    job: (scale) => ({ args: ['millions'], files: { millions: String(Math.ceil(2000 * scale)) } }),
  }
}
