/** Builds parts of the libraries' own test suites against the libraries of Askee's recipes, and runs each test as a task. */
import { spawnSync } from 'node:child_process'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { NO_LONG_CHECKS } from '../../../packages/toolchain/src/checks/module.ts'
import { unpackSource } from '../../../packages/toolchain/src/download.ts'
import { RECIPES } from '../../../packages/toolchain/src/recipes.ts'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'
import { BUILD_FOLDER, runTool } from './debian.ts'

interface Suite {
  /** The name of the library's recipe. */
  readonly name: string
  /** Arguments for tar, if the recipe's leave out the tests. */
  readonly select?: readonly string[]
  /** Runs once, in the sources. */
  readonly setup: string
  readonly tests: readonly string[]
  /** Returns the command that builds `test.wasm`, or nothing if `setup` has built it. */
  build?(test: string): string
  args?(test: string): string[]
}

const BOOST_TESTS = [
  'multi_array/test/access',
  'dynamic_bitset/test/dyn_bitset_unit_tests3',
  'graph/test/bfs',
  'multiprecision/test/test_cpp_int_conv',
]

const SUITES: readonly Suite[] = [
  {
    name: 'GSL',
    setup: 'printf "#define %s\\n" "HAVE_IEEE_COMPARISONS 1" "RETURN_IF_NULL(x) if (!x) return" > config.h',
    tests:
      'cdf complex eigen fft integration interpolation min multiroots ode-initval2 poly roots specfunc statistics sum'.split(
        ' ',
      ),
    build: (folder) =>
      `cd ${folder}; cc -fno-lto -I.. $(sed -n 's/^test_SOURCES =//p' Makefile.am | grep -o '[a-z_0-9]*\\.c\\b') -lgsl -o ../test.wasm`,
  },
  {
    name: 'FFTW3',
    setup: `./configure --disable-fortran --disable-dependency-tracking
      cc -c -fno-lto -I. libbench2/*.c; ar rcs libbench2.a *.o
      cc -fno-lto -I. -Ikernel -Ilibbench2 -Iapi tests/*.c libbench2.a -lfftw3 -o test.wasm`,
    // In place or not, complex or real, forward or backward; primes, several dimensions, vectors, and real-to-real kinds.
    tests: 'ocf1024 icb1009 ocf360*7 icf12x15x8 orf4096 irb210 orf30x50 ok128e10 ok99o01 ik64h'.split(' '),
    args: (problem) => ['--verify', problem],
  },
  {
    name: 'GMP',
    setup: `mkdir doc; touch doc/Makefile.in; ./configure --disable-assembly --disable-dependency-tracking M4=m4-not-needed
      make fac_table.h fib_table.h mp_bases.h
      cd tests; cc -c -fno-lto ${NO_LONG_CHECKS} -I.. memory.c misc.c refmp?.c spinner.c trace.c; ar rcs libtests.a *.o`,
    tests: [
      ...['t-mul', 't-tdiv', 't-gcd', 't-powm', 't-root', 't-pprime_p', 't-fac_ui', 'convert'].map(
        (name) => `mpz/${name}.c`,
      ),
      ...['mpn/t-mul.c', 'mpq/t-aors.c', 'mpf/t-sqrt.c', 'cxx/t-ostream.cc'],
    ],
    build: (path) => `cc -fno-lto -I. -Itests tests/${path} tests/libtests.a -lgmpxx -o test.wasm`,
  },
  {
    name: 'Boost',
    select: [
      '--strip-components=2',
      ...BOOST_TESTS.map((path) => `boost/libs/${path.replace(/\/[^/]*$/, '')}`),
    ],
    setup: 'true',
    tests: BOOST_TESTS,
    build: (path) => `c++ ${path}.cpp -o test.wasm`,
  },
]

export const LIBRARY_NAMES: readonly string[] = SUITES.map(({ name }) => name)

/** Runs the suite of a library, and logs each failure and the totals. Returns whether all tests passed. */
export async function testLibrary(name: string, log: (text: string) => void): Promise<boolean> {
  const [suite, recipe] = [SUITES.find((one) => one.name === name), RECIPES.find((one) => one.name === name)]
  if (suite === undefined || recipe === undefined) throw new Error(`expected a library, received ${name}`)
  // It stays after a failure, for inspection.
  const cwd = join(BUILD_FOLDER, 'work', name)
  await rm(cwd, { recursive: true, force: true })
  await mkdir(cwd, { recursive: true })
  await unpackSource({ ...recipe.source, ...(suite.select && { select: suite.select }) }, cwd)
  const build = (script: string) =>
    runTool(process.execPath, [ASKEE_BIN_PATH, 'build', 'sh', '-ec', script], cwd)
  await build(suite.setup)
  let failed = 0
  for (const test of suite.tests) {
    try {
      if (suite.build !== undefined) await build(suite.build(test))
      const args = [ASKEE_BIN_PATH, 'run', 'test.wasm', '--local', '--', ...(suite.args?.(test) ?? [])]
      const { status, stdout, stderr } = spawnSync(process.execPath, args, {
        cwd,
        encoding: 'utf8',
        input: '',
      })
      if (status !== 0) throw new Error(stdout + stderr)
    } catch (error) {
      failed++
      log(`${name} ${test}: FAILED: ${(error as Error).message.slice(-1000)}`)
    }
  }
  log(`${name} ${recipe.version}: ${suite.tests.length - failed} tests pass as tasks, ${failed} fail`)
  if (failed === 0) await rm(cwd, { recursive: true })
  return failed === 0
}
