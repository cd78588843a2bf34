/**
 * Compares small programs that `askee fc` builds with gfortran's, checks what it refuses, and runs part of BLAS's and LAPACK's own
 * tests as tasks.
 */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { unpackSource } from '../../../packages/toolchain/src/download.ts'
import { LAPACK } from '../../../packages/toolchain/src/fortran/lapack.ts'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'
import { BUILD_FOLDER, runTool } from './debian.ts'

const PROGRAMS = join(import.meta.dirname, 'fortran')
const WORK = join(BUILD_FOLDER, 'work', 'fortran')
const SOURCE = join(WORK, 'lapack')

/** Programs that a task cannot run correctly, each after the name that its error must contain. */
const REFUSED: Readonly<Record<string, string>> = {
  'REAL(10)': 'real(10) :: x; read *, x; print *, x*x; end',
  'REAL(16)': 'real(16) :: x; read *, x; print *, exp(x); end',
  IEEE_GET_FLAG: 'use ieee_exceptions; logical :: l; call ieee_get_flag(ieee_overflow, l); print *, l; end',
  'single component': `type, bind(c) :: t; integer :: i; end type
    interface; type(t) function rand() bind(c); import; end; end interface
    print *, rand(); end`,
  coarray: 'integer :: i[*]; i[1] = this_image(); print *, i; end',
}

/** Each suite reports its checks. */
const SUITES: Readonly<Record<string, () => Promise<void>>> = {
  async fortran() {
    for (const name of ['objects', 'procedures', 'intrinsics', 'complex', 'files'])
      await check(`${name}.f90`, async () => {
        const args = ['-O2', '-fopenmp', '-fmax-stack-var-size=65536', join(PROGRAMS, `${name}.f90`)]
        await runTool('gfortran', [...args, '-o', name], WORK)
        await askee('fc', ...args, '-o', `${name}.wasm`)
        assert.equal(await runTask(name), await runTool(join(WORK, name), [], WORK))
        return "gfortran's output"
      })
    for (const [feature, program] of Object.entries(REFUSED))
      await check(feature, async () => {
        await writeFile(join(WORK, 'refused.f90'), `${program}\n`)
        await assert.rejects(askee('fc', 'refused.f90'), ({ stderr }) => stderr.includes(feature))
        return 'refused by name'
      })
    await check('absolute path', async () => {
      // For a file inside the job's folder, Askee would advise a relative path instead.
      const [table, input] = [join(WORK, '../table.dat'), join(WORK, 'path.txt')]
      await writeFile(table, '1\n')
      await writeFile(input, `'${table}'\n`)
      await writeFile(
        join(WORK, 'open.f90'),
        "character(999) p; read *, p; open(9, file=p, status='old'); end\n",
      )
      await askee('fc', 'open.f90', '-o', 'open.wasm')
      await assert.rejects(runTask('open', input), ({ stderr }) =>
        /--absolute-files .*table\.dat/.test(stderr),
      )
      return 'named with its option'
    })
  },

  async blas() {
    for (const name of [...'sdcz'].flatMap((type) => [1, 2, 3].map((level) => `${type}blat${level}`)))
      await check(name, async () => {
        const path = join(SOURCE, 'BLAS/TESTING', name)
        await askee('fc', '-O0', '-w', `${path}.f`, '-lblas', '-o', `${name}.wasm`)
        if (!existsSync(`${path}.in`)) return summarize(await runTask(name), /- PASS -/g, /FAIL/g)
        await runTask(name, `${path}.in`, '--output-dir', name)
        const summary = await readFile(join(WORK, name, `${name}.in.files`, `${name}.out`), 'latin1')
        assert.match(summary, /END OF TESTS/)
        return summarize(summary, /PASSED THE/g, /FAIL|FATAL|SUSPECT/g)
      })
    await check('multiply.c', async () => {
      await askee('cc', join(PROGRAMS, 'multiply.c'), '-lblas', '-o', 'multiply.wasm')
      assert.equal(await runTask('multiply'), '4 6\n')
      return 'the right answer from a call without the lengths of its strings'
    })
    await check('solve.c', async () => {
      await askee('cc', join(PROGRAMS, 'solve.c'), '-llapacke', '-llapack', '-lblas', '-o', 'solve.wasm')
      assert.equal(await runTask('solve'), '4 7\n0 1 2\n7 -1\n')
      return 'right answers through CBLAS, LAPACKE and a Fortran name'
    })
    // CMake's test program calls a routine without its arguments.
    await check('CMake', async () => {
      await writeFile(
        join(WORK, 'CMakeLists.txt'),
        'cmake_minimum_required(VERSION 3.13)\nproject(find Fortran)\nfind_package(LAPACK REQUIRED)\n',
      )
      await askee('build', 'cmake', '-B', 'build')
      return 'finds BLAS and LAPACK'
    })
  },

  lapack: () => testLapack('LIN', '$(ALINTST) $(DZLNTST) $(DLINTST)', ['dtest']),
}

export const FORTRAN_SUITES: readonly string[] = Object.keys(SUITES)

/** Runs one of {@link FORTRAN_SUITES}. Sets the exit code if a check fails. */
export async function testFortran(suite: string): Promise<void> {
  await rm(WORK, { recursive: true, force: true })
  await unpackSource(LAPACK.source, SOURCE)
  await SUITES[suite]?.()
}

/**
 * Builds one of LAPACK's test programs for double precision, and runs it on unchanged input files.
 * @param objects the variables of its makefile that list its object files
 */
async function testLapack(folder: string, objects: string, inputs: readonly string[]): Promise<void> {
  await writeFile(join(SOURCE, 'make.inc'), '')
  const listSources = async (name: string, variables: string): Promise<string[]> => {
    const cwd = join(SOURCE, 'TESTING', name)
    const list = await runTool('make', ['-s', '--eval', `list: ; @echo ${variables}`, 'list'], cwd)
    const paths = list.match(/\w+(?=\.o)/g)?.map((stem) => join(cwd, stem)) ?? []
    return paths.map((path) => (existsSync(`${path}.F`) ? `${path}.F` : `${path}.f`))
  }
  const sources = new Set([
    ...(await listSources(folder, objects)),
    ...(await listSources('MATGEN', '$(DZATGEN) $(DMATGEN)')),
  ])
  await askee('fc', '-O0', '-w', ...sources, '-llapack', '-lblas', '-o', `${folder}.wasm`)
  for (const input of inputs)
    await check(`${input}.in`, async () => {
      const output = await runTask(folder, join(SOURCE, 'TESTING', `${input}.in`))
      assert.match(output, /End of tests/)
      const counts = Array.from(output.matchAll(/(\d+) tests run/g), ([, count]) => Number(count))
      const total = counts.reduce((sum, count) => sum + count, 0)
      return `${summarize(output, /passed the/g, /failed|\*\*\*/g)}, with ${total} tests`
    })
}

function summarize(output: string, pass: RegExp, failure: RegExp): string {
  const [passed = 0, failed = 0] = [pass, failure].map((pattern) => output.match(pattern)?.length)
  const summary = `${passed} groups passed, ${failed} failed`
  assert(passed > 0 && failed === 0, `${summary}:\n${output}`)
  return summary
}

async function check(name: string, run: () => Promise<string>): Promise<void> {
  try {
    console.log(`${name}: ${await run()}`)
  } catch (error) {
    console.log(`${name}: FAILED: ${(error as Error).message}`)
    process.exitCode = 1
  }
}

function askee(...args: string[]): Promise<string> {
  return runTool(process.execPath, [ASKEE_BIN_PATH, ...args], WORK)
}

/** Runs `NAME.wasm` in the sandbox, and returns its standard output. */
function runTask(name: string, stdin?: string, ...options: string[]): Promise<string> {
  const input = stdin === undefined ? [] : ['--each', stdin]
  return askee('run', `${name}.wasm`, '--local', '--time', '30m', ...input, ...options)
}
