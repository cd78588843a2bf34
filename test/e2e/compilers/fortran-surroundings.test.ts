import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { checkFortranTools } from '@askee/toolchain'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'

const SOURCE = join(import.meta.dirname, 'surroundings.f')
const env = { ...process.env, TZ: 'Asia/Kolkata', UNSENT: '1', FORT_FMT_RECL: '100', TMPDIR: tmpdir() }
const root = mkdtempSync(join(tmpdir(), 'askee-surroundings-'))
afterAll(() => rmSync(root, { recursive: true }))

const toLine = (operation: string, text: string): string => `${operation.padEnd(8)}${text}\n`

for (const { command, remedy } of checkFortranTools())
  describe.runIf(remedy === null)(command, () => {
    const compiler = command.replace('askee ', '')
    const cwd = join(root, compiler)
    const askee = (...args: string[]) =>
      spawnSync(process.execPath, [ASKEE_BIN_PATH, ...args], { cwd, env, encoding: 'utf8' })
    const run = (input: string, ...options: string[]) => {
      writeFileSync(join(cwd, 'input'), input)
      return askee('run', 'task.wasm', '--local', '--each', 'input', ...options)
    }
    beforeAll(() => {
      mkdirSync(cwd)
      writeFileSync(join(cwd, 'old.txt'), '7\n')
      expect(askee(compiler, SOURCE, '-o', 'task.wasm')).toMatchObject({ status: 0 })
    }, 900_000)

    it.for([
      ['read', 'old.txt', 'looked for old.txt'],
      ['append', 'old.txt', 'looked for old.txt'],
      ['getenv', 'UNSENT', 'read the environment variable UNSENT'],
    ] as const)('WSM-12 fails a task that needs what was not sent: %s', ([operation, text, cause]) => {
      expect(run(toLine(operation, text))).toMatchObject({
        status: 1,
        stderr: expect.stringContaining(cause),
      })
    })

    it('WSM-12 lets a task replace an old output, and read what it has written', () => {
      const input = toLine('write', 'old.txt') + toLine('read', 'absent.txt')
      expect(run(input, '--output-dir', 'out')).toMatchObject({ status: 0 })
      expect(readFileSync(join(cwd, 'out/input.out'), 'utf8')).toMatch(/^ +5 .*\nerror\n$/)
    })

    it.runIf(spawnSync('gfortran', ['--version']).status === 0)(
      'WSM-12 refuses the numbers that gfortran refuses',
      () => {
        const words = [
          '12',
          '12%',
          '12x',
          '12\r',
          '12/',
          '12)',
          '2*12',
          '2*12%',
          '1+2',
          '1e2',
          '1.5',
          '1.5.2',
          '1e2%',
        ]
        const limits = ['2147483647', '2147483648', '-2147483647', '-2147483649']
        const input = [
          ...[...words, ...limits].map((word) => toLine('integer', `3 ${word}`)),
          ...words.map((word) => toLine('real', `3 ${word}`)),
          ...['12%', '%', ...limits].map((word) => toLine('field', word)),
          ...['(1,2)', '(1%,2)', '( 1 , 2 )', '2*(1,2)'].map((word) => toLine('complex', word)),
        ].join('')
        execFileSync('gfortran', ['-w', SOURCE, '-o', 'native'], { cwd })
        const expected = execFileSync(join(cwd, 'native'), { cwd, input, encoding: 'utf8' })
        expect(run(input).stdout).toBe(expected)
      },
    )

    if (compiler === 'fc')
      it('WSM-12 DATE_AND_TIME has the researcher’s time zone', () => {
        const lines = ['character(5) zone', 'integer parts(8)', 'call date_and_time(zone=zone, values=parts)']
        writeFileSync(
          join(cwd, 'date.f90'),
          [...lines, "print '(a, i4)', zone, parts(4)", 'end\n'].join('\n'),
        )
        askee('fc', 'date.f90', '-o', 'date.wasm')
        expect(askee('run', 'date.wasm', '--local').stdout).toBe('+0530 330\n')
      })
  })
