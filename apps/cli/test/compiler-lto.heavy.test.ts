import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'

const MAIN = join(import.meta.dirname, '../bin/askee.js')
const folder = mkdtempSync(join(tmpdir(), 'askee-lto-test-'))
afterAll(() => rmSync(folder, { recursive: true }))

const run = (command: string, ...args: string[]) =>
  execFileSync(command, args, { cwd: folder, encoding: 'utf8', stdio: 'pipe' })
const askee = (...args: string[]) => run(process.execPath, MAIN, ...args)
const read = (name: string) => readFileSync(join(folder, name), 'latin1')

writeFileSync(
  join(folder, 'part.c'),
  `#include <setjmp.h>
  int tripled(int n) { return 3 * n; }
  void leave(jmp_buf target, int n) { longjmp(target, n); }`,
)
writeFileSync(
  join(folder, 'main.c'),
  `#include <setjmp.h>
  #include <stdio.h>
  int tripled(int); void leave(jmp_buf, int);
  int main(int argc, char **argv) {
    jmp_buf target;
    if (setjmp(target) == 0) leave(target, 1);
    printf("%d", tripled(argc));
  }`,
)

describe('link-time optimization in askee cc', () => {
  it.for([
    ['inlines a function from an archive by default', [], false],
    ['keeps a function from an archive with -fno-lto', ['-fno-lto'], true],
  ] as const)('WSM-6 %s', ([, flags, isKept]) => {
    askee('cc', '-c', 'main.c', 'part.c')
    run('ar', 'rcs', 'libpart.a', 'part.o')
    askee('cc', 'main.o', '-L.', '-lpart', '-o', 'program.wasm', ...flags)
    expect(read('program.wasm').includes('tripled')).toBe(isKept)
    expect(read('program.wasm').includes('askee.bitcode')).toBe(false)
    expect(askee('run', 'program.wasm', '--local', '--', 'second')).toBe('6')
  })

  it('WSM-6 writes the dependency file that -MMD asks for', () => {
    askee('cc', '-MMD', '-c', 'part.c', '-o', 'renamed.o')
    expect(read('renamed.d')).toMatch(/^renamed\.o: part\.c/)
  })
})
