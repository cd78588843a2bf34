/** Builds a third-party program twice from the same unmodified sources: with gcc, and with `askee cc`. */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { cp, mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { shellQuote } from '@askee/core'
import type { CompilerCommands, ProgramJob, ThirdPartyProgram } from './catalog.ts'
import { BUILD_FOLDER, downloadBinaryPackage, downloadSourcePackage, runTool } from './debian.ts'

const CLI = join(import.meta.dirname, '../../../apps/cli')
const TOOLCHAIN = join(import.meta.dirname, '../../../packages/toolchain')
const BIN = join(BUILD_FOLDER, 'bin')
const NATIVE: CompilerCommands = { cc: 'gcc -O2', cxx: 'g++ -O2', fc: 'gfortran -O2', isNative: true }
const ASKEE: CompilerCommands = { cc: 'askee cc', cxx: 'askee c++', fc: 'askee f77', isNative: false }

export interface BuiltProgram {
  readonly name: string
  /** Path of the native executable. */
  readonly native: string
  /** Path of the WASI module. */
  readonly wasm: string
  /** Generates the input. At `scale` 1, the native build takes a few seconds of CPU time. */
  job(scale: number): ProgramJob
}

/** Returns the build tools that are not installed, of the common ones and `more`. */
export function findMissingBuildTools(...more: string[]): string[] {
  const tools = ['apt-get', 'dpkg-source', 'gcc', 'make', 'tclsh', ...more]
  return tools.filter((tool) => spawnSync('sh', ['-c', `command -v ${tool}`]).status !== 0)
}

/** Downloads and compiles the program, unless an earlier build used the same command and compiler. */
export async function buildProgram(
  program: ThirdPartyProgram,
  log: (text: string) => void,
): Promise<BuiltProgram> {
  const source = program.source === undefined ? '' : await downloadSourcePackage(program.source)
  const build = async (tools: CompilerCommands): Promise<string> => {
    const command = await program.buildCommand(tools)
    const path = join(BIN, `${program.name}-${cacheKey(command)}${tools.isNative ? '' : '.wasm'}`)
    if (existsSync(path)) return path
    log(`  ${program.name}: ${command.replaceAll(BUILD_FOLDER, 'build')}`)
    // It stays after a failure, for inspection.
    const work = join(BUILD_FOLDER, 'work', `${program.name}-${process.pid}`)
    await mkdir(work, { recursive: true })
    if (source !== '')
      await cp(source, work, { recursive: true, preserveTimestamps: true, verbatimSymlinks: true })
    await mkdir(BIN, { recursive: true })
    const askee = [process.execPath, join(CLI, 'bin/askee.js')].map(shellQuote).join(' ')
    await writeFile(join(BIN, 'askee'), `#!/bin/sh\nexec ${askee} "$@"\n`, { mode: 0o755 })
    await runTool('sh', ['-c', command], work, {
      ...process.env,
      PATH: `${BIN}${delimiter}${process.env.PATH}`,
    })
    await rename(join(work, program.executable), path)
    await rm(work, { recursive: true })
    return path
  }
  const native =
    program.debianBinary === undefined
      ? await build(NATIVE)
      : join(
          await downloadBinaryPackage(program.debianPackage ?? program.source?.name ?? program.name),
          program.debianBinary,
        )
  return { name: program.name, native, wasm: await build(ASKEE), job: (scale) => program.job(scale, source) }
}

/** Hashes the build command and, if it uses `askee cc`, that compiler's sources. */
function cacheKey(command: string): string {
  const hash = createHash('sha256').update(command.replaceAll(BUILD_FOLDER, ''))
  const sources = command.includes('askee ') ? globSync('{runtime,src}/**/*.*', { cwd: TOOLCHAIN }) : []
  for (const path of sources.sort()) hash.update(readFileSync(join(TOOLCHAIN, path)))
  return hash.digest('hex').slice(0, 12)
}
