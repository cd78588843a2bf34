/** Links clang's objects into a finished module. */
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { withLinkedObjects } from '@askee/wasm'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { findZig } from '../../../packages/toolchain/src/zig.ts'
import { WEBASSEMBLY_ENGINE } from '../../../packages/wasm/src/testing/engine.ts'

const PROGRAM = [
  `static int step(int x) { return x + 1; }
   int first(int x) { return step(x); }`,
  `int boundary(void) { return 0; }
   static int step(int x) { return x + 2; }
   int counter = 40;
   int twice(int x) { return 2 * x; }
   int (*volatile own_pointer)(int) = twice;
   int is_twice(int (*function)(int)) { return function == own_pointer; }
   int second(int x) { return step(x); }
   int run(int x) { return own_pointer(x) + counter; }`,
]

const folder = mkdtempDisposableSync(join(tmpdir(), 'askee-link-'))
let zig: string
let program: Uint8Array

function compile(source: string, name = 'object.o'): Uint8Array {
  const args = ['clang', '--target=wasm32', '-O0', '-x', 'c', '-c', '-', '-o', name]
  execFileSync(zig, args, { cwd: folder.path, input: source })
  return readFileSync(join(folder.path, name))
}

function link(...sources: string[]): Record<string, (x: number) => number> {
  const objects = sources.map((source) => compile(source))
  const linked = withLinkedObjects(program, objects, { preferAfter: 'boundary' })
  const { Instance, Module } = WEBASSEMBLY_ENGINE
  return new Instance(new Module(linked)).exports as Record<string, (x: number) => number>
}

beforeAll(async () => {
  zig = (await findZig({ note: () => {}, stdout: () => {}, stderr: () => {} })).command
  for (const [index, source] of PROGRAM.entries()) compile(source, `${index}.o`)
  const args = ['wasm-ld', '--no-entry', '--export-all', '0.o', '1.o', '-o', 'program.wasm']
  execFileSync(zig, args, { cwd: folder.path })
  program = readFileSync(join(folder.path, 'program.wasm'))
})
afterAll(() => folder.remove())

it("WSM-13 a wrapper receives the program's calls through pointers, and calls the original", () => {
  const { run } = link('int __real_twice(int); int __wrap_twice(int x) { return __real_twice(x) + 100; }')
  expect(run!(1)).toBe(142)
})

it('WSM-13 of two static functions with one name, the one after the boundary is wrapped', () => {
  const { first, second } = link('int __wrap_step(int x) { return -x; }')
  expect([first!(5), second!(5)]).toEqual([6, -5])
})

it('WSM-13 objects share data and function pointers, and a strong symbol replaces a weak one', () => {
  const { run } = link(
    `__attribute__((weak)) int factor(void) { return 0; }
     extern long long (*const scale[])(long long, double);
     static _Alignas(256) char aligned[3];
     int twice(int), is_twice(int (*)(int));
     int __wrap_run(int x) { return scale[1](x, factor()) + is_twice(twice) + (volatile long){(long)aligned} % 256; }`,
    `static int values[] = {1, 2, 1000}, *last = &values[2];
     int factor(void) { return *last; }
     static long long multiply(long long x, double by) { return x * by; }
     long long (*const scale[])(long long, double) = {0, multiply};`,
  )
  expect(run!(7)).toBe(7001)
})

it.each([
  ['int __wrap_absent(int x) { return x; }', /function absent .*found 0/],
  ['int __wrap_twice(double x) { return x; }', /function twice of the same signature/],
  ['int absent(void); int f(void) { return absent(); }', /function absent/],
  ['extern int counter; int f(void) { return counter; }', /no object defines the data counter/],
  ['__attribute__((constructor)) void start(void) {}', /constructors/],
])('WSM-13 refuses an object that it cannot link: %s', (source, error) => {
  expect(() => link(source)).toThrow(error)
})

it('WSM-13 refuses a symbol that two objects define, or declare with different types', () => {
  expect(() => link('int n = 1;', 'int n = 2;')).toThrow('n is defined twice')
  expect(() => link('void f(void) {}', 'void f(int); void g(void) { f(1); }')).toThrow('another type')
})
