import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const FOLDER = fileURLToPath(new URL('./c/', import.meta.url))
/** Maximum output that is read from a C program: 64 MiB, more than any benchmark writes. */
const MAX_OUTPUT = 1 << 26

export interface ProgramRunResult {
  readonly output: Uint8Array
  /** User plus system CPU time of the process, in milliseconds. */
  readonly cpuTime: number
}

/** Returns the first line of `gcc --version`, or null if gcc is not installed. */
export function findCompiler(): string | null {
  try {
    return execFileSync('gcc', ['--version'], { encoding: 'utf8' }).split('\n')[0] ?? null
  } catch {
    return null
  }
}

/**
 * Compiles `c/<name>.c` at -O2 into `folder` and returns the program's path. `-std=c23` disables fused multiply-add, so
 * that doubles match the WebAssembly results bit for bit.
 * @throws Error with the compiler's output
 */
export function compileProgram(name: string, folder: string): string {
  const program = join(folder, name)
  execFileSync('gcc', ['-std=c23', '-O2', '-o', program, join(FOLDER, `${name}.c`), '-lm'], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  return program
}

/** @throws Error if the program exits with a nonzero status */
export function runProgram(program: string, input: Uint8Array): ProgramRunResult {
  const { status, stdout, stderr } = spawnSync(program, { input, env: {}, maxBuffer: MAX_OUTPUT })
  if (status !== 0) throw new Error(`expected ${program} to end with 0, received ${status}`)
  return { output: new Uint8Array(stdout), cpuTime: Number(stderr.toString()) / 1000 }
}
