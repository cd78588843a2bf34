/** Compares the input and output of `askee fc` with gfortran's: one program, built by both, interprets the same seeded cases. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { chooseCaseCount } from '@askee/core/testing'
import { checkFortranTools } from '@askee/toolchain'
import { expect, it, onTestFinished } from 'vitest'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'
import { CaseGenerator, encodeStatement, FAMILIES, type Statement } from './fortran-io/cases.ts'

const INTERPRETER = join(import.meta.dirname, 'fortran-io/interpreter.F90')
const CASES_PER_FAMILY = chooseCaseCount(1000, 10_000)

const hasFlang = checkFortranTools().some(({ command, remedy }) => command === 'askee fc' && remedy === null)
/** Older versions write some reals in other forms. */
const hasGfortran = Number.parseInt(spawnSync('gfortran', ['-dumpversion']).stdout?.toString(), 10) >= 16

/** Cases with gfortran's outcome for their last statement, so that the comparison cannot pass on empty output. */
const KNOWN: readonly (readonly [statements: Statement[], outcome: string])[] = [
  ...['.', '..', 'e5', 'd', '12%'].map((mark): [Statement[], string] => [
    [['parse', 'r', '*', `1 2 ${mark} `]],
    'error',
  ]),
  [[['parse', 'a', '*', 'abcdefghij,,x']], 'ok [abcdef?     x     ]'],
  [[['namelist', '&group r = 2*NaN^~~']], 'error'],
  [[['read-unit-10']], 'ok [sent  ]'],
  [[['create', 'kept~'], ['open', 'new', 'sequential', 'formatted', '', 'asis'], ['finish']], '[kept~]'],
]

/** Statements for which gfortran departs from the standard or from itself. */
const GFORTRAN_FAULTS = [
  // It accepts a complex number without its closing parenthesis.
  /^namelist\|.*\(1,2,/,
  // It refuses an exponent without digits at the end of an internal file, but not in an external one.
  /^parse\|.*e- +\|$/,
  // It drops the sign that SP demands, to fit Inf into three characters.
  /^format\|.*\(sp,.*[a-z]3\.\d.*Inf/,
]

it.runIf(hasFlang && hasGfortran)(
  'WSM-12 a Fortran task reads and writes what gfortran’s program does',
  () => {
    const cwd = mkdtempSync(join(tmpdir(), 'askee-fortran-io-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    const generator = new CaseGenerator(1)
    const cases = [
      ...KNOWN.map(([statements]) => statements),
      ...FAMILIES.flatMap((family) => Array.from({ length: CASES_PER_FAMILY }, () => generator[family]())),
    ]
      .map((statements) => statements.map(encodeStatement))
      .filter((lines) => !lines.some((line) => GFORTRAN_FAULTS.some((fault) => fault.test(line))))
    const input = `${cases.flat().join('\n')}\n`
    const native = join(cwd, 'native')
    mkdirSync(native)
    for (const folder of [cwd, native]) writeFileSync(join(folder, 'fort.10'), 'sent\n')
    writeFileSync(join(cwd, 'cases.txt'), input)

    const options = { encoding: 'latin1', stdio: 'pipe', maxBuffer: Infinity } as const
    const askee = (...args: string[]): string =>
      execFileSync(process.execPath, [ASKEE_BIN_PATH, ...args], { ...options, cwd })
    const splitByCase = (output: string): string[][] => {
      const lines = output.split('\n').values()
      return cases.map((statements) => statements.map(() => lines.next().value?.trimEnd() ?? 'no output'))
    }
    execFileSync('gfortran', ['-ffree-line-length-none', INTERPRETER, '-o', 'program'], { cwd: native })
    const expected = splitByCase(execFileSync(join(native, 'program'), { ...options, cwd: native, input }))
    askee('fc', '-O0', INTERPRETER, '-o', 'program.wasm')
    const actual = splitByCase(
      askee('run', 'program.wasm', '--local', '--each', 'cases.txt', '--files', 'fort.10'),
    )

    const differences = cases
      .map((statements, index) => ({ statements, gfortran: expected[index], task: actual[index] }))
      .filter(({ gfortran, task }) => String(gfortran) !== String(task))
    expect(differences.slice(0, 5), `${differences.length} cases differ`).toEqual([])
    expect(KNOWN.map((_, index) => actual[index]?.at(-1))).toEqual(KNOWN.map(([, outcome]) => outcome))
    expect(actual.flat()).not.toContain('no output')
  },
)
