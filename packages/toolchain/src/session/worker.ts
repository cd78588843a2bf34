/** A worker process of `askee build`. It serves one call at a time, in the caller's folder and environment. */
import { constants, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { errorText } from '@askee/core'
import { runCompiler } from '../compile.ts'
import type { ToolchainOutput } from '../output.ts'
import { ensureLibrary } from '../recipe.ts'
import { RECIPES } from '../recipes.ts'
import { findZig } from '../zig.ts'
import type { BuildTool } from './tools.ts'

/** The first argument of `askee` that must lead to {@link serveBuildCalls}. */
export const BUILD_WORKER_COMMAND = 'build-worker'

/** Runs a program in the sandbox, in the current folder, and returns its exit code. */
export type ProgramRunner = (
  args: readonly string[],
  stdin: Uint8Array,
  report: ToolchainOutput,
) => Promise<number>

type Chunks = (string | Uint8Array)[]

/** Serves the calls that the parent process sends. `progress` writes to the terminal of `askee build`. */
export function serveBuildCalls(runProgram: ProgramRunner, progress: (text: string) => void): void {
  process.on('message', async (call: string) => {
    const [stdout, stderr]: [Chunks, Chunks] = [[], []]
    const stdin = existsSync(`${call}.in`) ? readFileSync(`${call}.in`) : new Uint8Array()
    const report: ToolchainOutput = {
      note: (text) => stderr.push(`${text}\n`),
      stdout: (chunk) => stdout.push(chunk),
      stderr: (chunk) => stderr.push(chunk),
      progress,
      stdin,
    }
    const serve = async (): Promise<number> => {
      const { tool, args } = enterCall(call)
      if (tool === 'run') return runProgram(args, stdin, report)
      return tool === 'provide' ? provideLibraries(args, report) : runCompiler(tool, args, report)
    }
    const code = await serve().catch((error) => {
      const text = `askee: ${errorText(error)}`
      report.note(text)
      // Configure scripts and CMake would hide why a library is missing.
      if (error.code === 'cli/download') progress(text)
      return 1
    })
    finishCall(call, code, stdout, stderr)
    process.send?.('done')
  })
}

/** Reads a call, and adopts its folder and environment. */
function enterCall(call: string): { tool: BuildTool; args: string[] } {
  const [tool, folder = '', count, ...rest] = readFileSync(call, 'utf8').split('\0').slice(0, -1)
  const args = rest.splice(0, Number(count))
  const env = Object.fromEntries(rest.map((setting) => setting.split(/=(.*)/s)))
  for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name]
  Object.assign(process.env, env, { PATH: env.ASKEE_HOST_PATH ?? env.PATH })
  process.chdir(folder)
  return { tool: tool as BuildTool, args }
}

/** Hands the output and the exit code to the caller, if it still waits. */
export function finishCall(call: string, code: number, stdout: Chunks, stderr: Chunks): void {
  const concat = (chunks: Chunks): Buffer => Buffer.concat(chunks.map((chunk) => Buffer.from(chunk)))
  try {
    writeFileSync(`${call}.out`, concat(stdout))
    writeFileSync(`${call}.err`, concat(stderr))
  } catch (error) {
    process.emitWarning(errorText(error))
    code ||= 1
  }
  for (const path of [call, `${call}.in`]) rmSync(path, { force: true })
  if (!existsSync(`${call}.exit`)) return
  writeFileSync(`${call}.exit`, `${code & 0xff}\n`, { flag: constants.O_RDWR as never })
  rmSync(`${call}.exit`)
}

/** Builds each library that the arguments of pkg-config or of a CMake search name, by its package, library or header. */
async function provideLibraries(args: readonly string[], report: ToolchainOutput): Promise<number> {
  const words = args.flatMap((arg) => arg.split(/[\s,<>=]+/))
  for (const recipe of RECIPES) {
    const names = [recipe.name.toLowerCase(), ...Object.keys(recipe.libraries)]
    const isNamed = (word: string): boolean =>
      names.includes(word.toLowerCase().replace(/^lib|\.a$/g, '')) || recipe.headers?.test(word) === true
    if (words.some(isNamed)) await ensureLibrary(recipe, await findZig(report), report)
  }
  return 0
}
