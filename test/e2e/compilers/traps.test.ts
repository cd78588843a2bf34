/** The first run downloads the toolchain and builds its libraries. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TEMPLATE_BUILD_COMMANDS } from '@askee/jobs'
import { afterAll, describe, expect, it } from 'vitest'
import { COMPILER_PATH, findWasiRustc } from '../../../packages/wasi/test/programs/compile.ts'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'

const cwd = mkdtempSync(join(tmpdir(), 'askee-traps-'))
afterAll(() => rmSync(cwd, { recursive: true }))

function run(command: string, ...args: string[]): { status: number | null; stdout: string; stderr: string } {
  return spawnSync(command, args, { cwd, encoding: 'utf8', env: { ...process.env, PATH: COMPILER_PATH } })
}

function askee(...args: string[]): ReturnType<typeof run> {
  return run(process.execPath, ASKEE_BIN_PATH, ...args)
}

function build(...args: string[]): void {
  expect(askee(...args)).toMatchObject({ status: 0, stderr: expect.not.stringContaining('warning') })
}

const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text)
const read = (name: string): string => readFileSync(join(cwd, name), 'utf8')

describe('the checks of long', () => {
  it.for([
    ['cc', 'gcc', 'long.c', '-O3'],
    ['cc', 'gcc', 'long.c', '-O0 -g -fwrapv -fcommon -fno-math-errno -DWRAPS'],
    ['c++', 'g++', 'long.cpp', '-O2 -std=c++20'],
  ] as const)(
    'WSM-13 %s stops where %s gives another value, and only there: %s %s',
    ([compiler, native, file, options]) => {
      const source = join(import.meta.dirname, file)
      const lines = readFileSync(source, 'utf8').split('\n')
      const cases = lines.flatMap((line, index) => {
        const name = /^long (stops_\w+)/.exec(line)?.[1]
        return name === undefined ? [] : [{ name, place: `in ${name} (${file}:${index + 1})` }]
      })
      const names = cases.map(({ name }) => name)
      const flags = [...options.split(' '), '-w', `-DCASES=${names.map((name) => `CASE(${name})`).join('')}`]
      build(compiler, ...flags, '-c', source, '-o', 'long.o')
      build(compiler, 'long.o', '-o', 'long.wasm')
      expect(run(native, ...flags, source, '-o', 'native', '-lm').stderr).toBe('')
      rmSync(join(cwd, 'out'), { recursive: true, force: true })

      const sweep = ['--sweep', `case=right,${names}`, '--output-dir', 'out']
      expect(askee('run', 'long.wasm', '--local', '--all', ...sweep, '--', '{case}').status).toBe(1)
      expect(read('out/case=right.out')).toBe(run('./native', 'right').stdout)
      for (const { name, place } of cases) {
        const message = read(`out/case=${name}.err`)
        expect(message).toMatch(
          /^askee: (?:a long|a value|an unsigned long) .*int64_t.*-fno-long-checks\.\n$/,
        )
        expect(message).toContain(name.startsWith('stops_accumulate') ? 'in accumulate<' : place)
      }
    },
  )

  it('WSM-13 name the cause and the remedy, also across files, and one flag turns them off', () => {
    write('add.c', 'long add(long a, long b) { return a + b; }')
    write(
      'sum.c',
      `#include <stdio.h>
      long add(long, long);
      int main(void) { long total = 0, n; while (scanf("%ld", &n) == 1) total = add(total, n); printf("%ld", total); }`,
    )
    write('lengths.txt', '130000000\n'.repeat(24))
    build('cc', '-MD', '-c', 'add.c', 'sum.c')
    expect(read('add.d')).toMatch(/^add\.o: add\.c\b/)
    build('cc', 'add.o', 'sum.o', '-o', 'sum.wasm')
    const stopped = askee('run', 'sum.wasm', '--local', '--each', 'lengths.txt')
    expect(stopped).toMatchObject({ status: 1, stdout: '' })
    expect(stopped.stderr).toMatch(/a long overflowed in add \(add\.c:1\).*Use int64_t/)
    expect(stopped.stderr).not.toContain('no memory left')
    expect(readFileSync(join(cwd, 'sum.wasm')).includes(cwd)).toBe(false)

    build('cc', '-fno-long-checks', 'add.c', 'sum.c', '-o', 'sum.wasm')
    expect(askee('run', 'sum.wasm', '--local', '--each', 'lengths.txt').stdout).toBe('-1174967296')
  })

  it('WSM-13 refuse a constant or a pointer that needs 64 bits, even without warnings', () => {
    const constants = ['3000000000', '100000L * 100000L', '1L << 40', '1L << 31', '3L << 31', '1e10']
    const wrong = constants.map((value, index) => `count_t wrong${index} = ${value};`)
    const pointers = [
      'int scanf(const char *, ...); void get(long long *p) { scanf("%ld", p); }',
      'void set(count_t *p) { get(p); }',
    ]
    const right = 'int a = 3000000000, b = 1 << 31, c = 1e10; long long d = 1LL << 40; char e = 1000L;'
    write('constants.c', ['typedef long count_t;', right, ...wrong, ...pointers].join('\n'))
    const { status, stderr } = askee('cc', '-w', '-c', 'constants.c')
    expect([status, existsSync(join(cwd, 'constants.o'))]).toEqual([1, false])
    expect(stderr.match(/(?<=^constants\.c:)\d+(?=: error)/gm)).toEqual('3 4 5 6 7 8 9 10'.split(' '))
    expect(stderr).toContain('-fno-long-checks')
  })

  it('WSM-13 stop a Rust program that is built with the documented command', ({ skip }) => {
    const rust = findWasiRustc()
    if (rust === undefined) return skip('no Rust compiler for WASI here')
    write(
      'task.rs',
      `#[inline(never)] fn add_up(count: usize) -> usize { (0..count).map(|_| 130_000_000).sum() }
      fn main() { println!("{}", add_up(45 + std::env::args().count())); }`,
    )
    const command = TEMPLATE_BUILD_COMMANDS.rust
      .replace('rustc', rust.rustc)
      .replace('wasm32-wasip1', rust.target)
    expect(run('sh', '-c', command).stderr).toBe('')
    const { status, stdout, stderr } = askee('run', 'task.wasm', '--local')
    expect([status, stdout]).toEqual([1, ''])
    expect(stderr).toMatch(/usize and isize have 32 bits[\s\S]*\n {2}task::add_up\n/)
  })
})

it('WSM-13 a local crash has a backtrace, also after the task has paused', () => {
  write(
    'crash.c',
    `int integrate_orbit(volatile int *p) { for (int i = 0; i < 30000000; i++) {} return *p; }
    int descend(int depth) { return depth ? descend(depth - 1) : integrate_orbit((int *)0xf0000000u); }
    int main(void) { return descend(5); }`,
  )
  build('cc', '-O0', 'crash.c', '-o', 'crash.wasm')
  const { stderr } = askee('run', 'crash.wasm', '--local')
  expect(stderr).toMatch(
    /memory-out-of-bounds[\s\S]*Backtrace.*\n {2}integrate_orbit\n {2}descend \(recursive\)\n {2}main\n/,
  )
})

it('WSM-13 a crash has a backtrace in a program with threads and a repaired call', () => {
  write('poke.c', 'int poke(int *p, int unused) { return *p; }')
  write(
    'threads.c',
    `#include <pthread.h>
    int poke(int *);
    void *work(void *p) { poke(p); return 0; }
    int main(void) { pthread_t t; pthread_create(&t, 0, work, (void *)0xf0000000u); pthread_join(t, 0); }`,
  )
  build('cc', '-O0', 'threads.c', 'poke.c', '-o', 'threads.wasm')
  expect(askee('run', 'threads.wasm', '--local').stderr).toMatch(/Backtrace.*\n {2}poke\n.*\n {2}work\n/)
})
