/** Sets up flang for tasks, and compiles one Fortran file with it. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { copyFile, cp, mkdir, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { AskeeError } from '@askee/core'
import { ensureCachedFolder } from '../cache.ts'
import { ToolFailure } from '../compilation.ts'
import { type PinnedSource, unpackSource } from '../download.ts'
import { filesIn, REVISION, RUNTIME, resolveCompilerFlags } from '../libraries.ts'
import { reportProgress, type ToolchainOutput } from '../output.ts'
import { applyPatches, readPatches } from '../patches.ts'
import { hideFortranFolders } from '../private-folders.ts'
import { runSetupCommand, type ZigInstallation } from '../zig.ts'
import { assertRewritesMatch, retargetIr } from './ir.ts'
import { FLANG_REMEDY, findFlang } from './tools.ts'

const RELEASE = '19.1.7'
const selectRuntime = (top: string): string[] => [
  '--strip-components=2',
  ...['include', 'lib/Decimal', 'module', 'runtime'].map((path) => `${top}/flang/${path}`),
]
const FLANG_SOURCE: PinnedSource = {
  debian: `l/llvm-toolchain-19/llvm-toolchain-19_${RELEASE}.orig.tar.xz`,
  sha256: 'ae498f3bc58ae2d9f64ef5f0c035c4240152bf015a5b7738b15c22e93bdc97ce',
  select: selectRuntime(`llvm-toolchain-19_${RELEASE}`),
  upstream: {
    url: `https://github.com/llvm/llvm-project/releases/download/llvmorg-${RELEASE}/llvm-project-${RELEASE}.src.tar.xz`,
    sha256: '82401fea7b79d0078043f7598b835284d6650a75b93e64b6f761ea7b63097501',
    select: selectRuntime(`llvm-project-${RELEASE}.src`),
  },
}

/** Increase it after changing the generated code in ir.ts, or a flag in this folder, so that cached objects are replaced. */
const CODE_REVISION = 4

/** The 32-bit target of flang that aligns 64-bit values as WebAssembly does. */
const TARGET = ['-fc1', '-triple', 'i686-w64-windows-gnu']

const CODE_FLAGS = [
  // Programs that are written for gfortran have automatic and large local arrays that do not fit on the stack.
  ...['-mmlir', '-fdynamic-heap-array', '-mmlir', '-fstack-array-size=8192'],
  '-fversion-loops-for-stride',
]

/** The intrinsic modules, each after those that it uses. */
const MODULES = [
  ...['__fortran_builtins', '__fortran_type_info', '__fortran_ieee_exceptions', 'ieee_exceptions'],
  ...[
    'ieee_arithmetic',
    'ieee_features',
    'iso_c_binding',
    'iso_fortran_env_impl',
    'iso_fortran_env',
    'omp_lib',
  ],
]

export interface FrontEnd {
  readonly zig: ZigInstallation
  readonly report: ToolchainOutput
  /** Holds flang, its intrinsic modules and the patched sources of its runtime library. */
  readonly folder: string
}

/**
 * flang takes the intrinsic modules only from beside its executable, and the installed ones describe this machine. So a copy
 * of it is placed beside modules for the target.
 * @throws AskeeError `cli/toolchain` if flang is missing, `cli/download`
 */
export async function setUpFrontEnd(zig: ZigInstallation, report: ToolchainOutput): Promise<FrontEnd> {
  const flang = findFlang()
  if (flang === undefined)
    throw new AskeeError('cli/toolchain', `to compile Fortran, BLAS or LAPACK, ${FLANG_REMEDY}`)
  const additions = join(RUNTIME, 'fortran-flang')
  const patches = readPatches('flang')
  const hash = createHash('sha256').update(JSON.stringify([flang, CODE_REVISION, patches]))
  for (const path of filesIn(additions, '**/*.*')) hash.update(readFileSync(path))
  const folder = await ensureCachedFolder(
    `flang-${REVISION}-${hash.digest('hex').slice(0, 12)}`,
    async (folder) => {
      const source = await ensureCachedFolder(`flang-source-${RELEASE}`, (target) => {
        reportProgress(
          report,
          "Downloading flang's runtime library (164 MB; Apache-2.0 WITH LLVM-exception). This happens only once.",
        )
        return unpackSource(FLANG_SOURCE, target)
      })
      await cp(source, join(folder, 'source'), { recursive: true })
      await cp(additions, join(folder, 'source'), { recursive: true })
      for (const [file, text] of await applyPatches(patches, source))
        await writeFile(join(folder, 'source', file), text)
      for (const name of ['bin', 'include/flang']) await mkdir(join(folder, name), { recursive: true })
      await copyFile(flang, executableIn(folder))
      await symlink(join(flang, '../../lib'), join(folder, 'lib'), 'junction')
      for (const name of MODULES) {
        const args = ['-cpp', '-fsyntax-only', '-module-dir', 'include/flang', `source/module/${name}.f90`]
        await runSetupCommand(executableIn(folder), [...TARGET, ...args], folder)
      }
      const sample = join(folder, 'source/rewrites.f90')
      assertRewritesMatch(await generateIr({ zig, report, folder }, sample, ['-module-dir', folder, '-O2']))
    },
    (text) => reportProgress(report, text),
  )
  return { zig, report, folder }
}

function executableIn(folder: string): string {
  return join(folder, 'bin', process.platform === 'win32' ? 'flang-new.exe' : 'flang-new')
}

/**
 * Runs flang's front end, and returns its standard output as Latin-1.
 * @throws ToolFailure
 */
export function runFlang({ folder, report }: FrontEnd, args: readonly string[]): Promise<string> {
  return runTool(executableIn(folder), [...TARGET, ...args], '', report)
}

/** @throws ToolFailure */
export async function compileFortranFile(
  frontEnd: FrontEnd,
  source: string,
  object: string,
  flags: readonly string[],
): Promise<void> {
  const { zig, report } = frontEnd
  const level = flags.findLast((flag) => /^-O\d$/.test(flag)) ?? '-O2'
  const generated = await generateIr(frontEnd, source, [...flags, level])
  if (generated.includes('x86_fp80'))
    throw new AskeeError(
      'cli/toolchain',
      `cannot compile ${source}: a task has no REAL(10) or COMPLEX(10). Use kind 8 or 16`,
    )
  const ir = retargetIr(hideFortranFolders(generated, source))
  const options = [level, '-mllvm', '-unroll-threshold=600', '-w', '-c', '-x', 'ir', '-', '-o', object]
  await runTool(zig.command, ['clang', ...(await resolveCompilerFlags(zig, false)), ...options], ir, report)
}

function generateIr(frontEnd: FrontEnd, source: string, flags: readonly string[]): Promise<string> {
  // flang optimizes array expressions, but LLVM's passes must wait for the real target.
  const unoptimized = ['-mllvm', '-opt-bisect-limit=0', '-ffp-contract=off', '-emit-llvm', '-o', '-']
  return runFlang(frontEnd, [...CODE_FLAGS, ...flags, ...unoptimized, source])
}

function runTool(
  command: string,
  args: readonly string[],
  input: string,
  report: ToolchainOutput,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(
      command,
      args,
      { encoding: 'latin1', maxBuffer: Infinity },
      (error, stdout, stderr) => {
        report.stderr(Buffer.from(stderr.replace(/^BISECT: .*\n/gm, ''), 'latin1'))
        if (error === null) resolve(stdout)
        else if (typeof error.code === 'number') reject(new ToolFailure())
        else reject(new AskeeError('cli/toolchain', `${command} failed: ${error.signal ?? error.code}`))
      },
    )
    // A tool that fails early closes its input, and its exit code reports that.
    child.stdin?.on('error', () => {}).end(input, 'latin1')
  })
}
