/** `askee fc`. */
import { spawnSync } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join, parse } from 'node:path'
import { AskeeError } from '@askee/core'
import { ToolFailure } from '../compilation.ts'
import type { ToolchainOutput } from '../output.ts'
import { findZig } from '../zig.ts'
import { compileFortranFile, runFlang, setUpFrontEnd } from './front-end.ts'
import { OPENMP_MACRO, parseFortranCommandLine } from './options.ts'
import { FLANG_REMEDY, findFlang } from './tools.ts'

/**
 * Compiles the Fortran sources of a command line, and returns its exit code.
 * @param runCc runs `askee cc`, for the link and for sources in other languages
 */
export async function runFortranCompiler(
  args: readonly string[],
  report: ToolchainOutput,
  runCc: (args: readonly string[]) => Promise<number>,
): Promise<number> {
  const query = args.find(
    (arg) => /^-(?:-version|dumpversion)$/.test(arg) || (arg === '-v' && args.length === 1),
  )
  if (query !== undefined) return printVersion(query, report)
  const { flags, inputs, sources, output, stage } = parseFortranCommandLine(args)
  if (stage === '-S') throw new AskeeError('cli/usage', 'askee fc does not support -S')
  const scratch = await mkdtemp(join(tmpdir(), 'askee-fc-'))
  const objectOf = (source: string): string =>
    stage === '-c' ? (output ?? `${parse(source).name}.o`) : join(scratch, `${sources.indexOf(source)}.o`)
  try {
    for (const source of sources) {
      const frontEnd = await setUpFrontEnd(await findZig(report), report)
      const path = flags.includes(OPENMP_MACRO) ? await enableOpenMpLines(source, scratch) : source
      const options = path === source ? flags : [`-I${dirname(source)}`, ...flags]
      if (stage === undefined || stage === '-c')
        await compileFortranFile(frontEnd, path, objectOf(source), options)
      else
        report.stdout(
          Buffer.from(await runFlang(frontEnd, [...options, stage, path, '-o', output ?? '-']), 'latin1'),
        )
    }
    const others = inputs.filter((input) => !sources.includes(input))
    if (stage !== undefined && sources.length > 0 && !others.some((input) => /\.c\w*$/.test(input))) return 0
    const files =
      stage === undefined
        ? inputs.map((one) => (sources.includes(one) ? objectOf(one) : one))
        : [stage, ...others]
    const forC = flags.filter((flag) => /^-[DUIO]/.test(flag))
    return await runCc([...forC, ...files, ...(output === undefined ? [] : ['-o', output])])
  } catch (error) {
    if (error instanceof ToolFailure) return 1
    throw error
  } finally {
    await rm(scratch, { recursive: true })
  }
}

/** Lines that begin with `!$` are code under OpenMP. Returns the path of a source in which they are, and directives are still comments. */
async function enableOpenMpLines(source: string, scratch: string): Promise<string> {
  const text = await readFile(source, 'latin1').catch(() => '')
  const sentinel = /\.f\d\d$/i.test(source) ? /(?<=^[ \t]*)!\$(?=[ \t&])/gm : /^[!cC*]\$(?=[ \d]{3})/gm
  if (text.search(sentinel) < 0) return source
  const copy = join(scratch, basename(source))
  await writeFile(copy, text.replace(sentinel, '  '), 'latin1')
  return copy
}

/** Build systems choose their options by flang's name and version. */
function printVersion(query: string, report: ToolchainOutput): number {
  const flang = findFlang()
  if (flang === undefined) throw new AskeeError('cli/toolchain', `to compile Fortran, ${FLANG_REMEDY}`)
  const { stdout } = spawnSync(flang, ['--target=wasm32-wasi', query === '-v' ? '--version' : query])
  report.stdout(stdout)
  return 0
}
