import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { checkFortranTools } from '@askee/toolchain'
import { toolchainCachePath } from '@askee/toolchain/cache'
import { afterAll, expect, it } from 'vitest'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'

const TIMEOUT = 900_000
const root = mkdtempSync(join(tmpdir(), 'askee-unpublished é-'))
afterAll(() => rmSync(root, { recursive: true }))
const [cwd, headers] = [join(root, 'build'), join(root, 'headers')]
for (const folder of [cwd, headers]) mkdirSync(folder)

const askee = (...args: string[]) =>
  spawnSync(process.execPath, [ASKEE_BIN_PATH, ...args], { cwd, encoding: 'utf8' })

/** Builds as CMake does, with absolute paths. Returns the program's output, once it is seen to name no folder. */
function buildAndRun(compiler: string, name: string, lines: readonly string[]): string {
  writeFileSync(join(root, name), `${lines.join('\n')}\n`)
  const flags = ['-g', '-I', headers, '-o', 'task.wasm']
  expect(askee(compiler, ...flags, join(root, name))).toMatchObject({ status: 0 })
  const program = readFileSync(join(cwd, 'task.wasm'))
  const folders = ['unpublished', toolchainCachePath(), join(import.meta.dirname, '../../../packages')]
  expect(folders.filter((folder) => program.includes(folder))).toEqual([])
  return askee('run', 'task.wasm', '--local').stdout
}

it(
  'CMP-25 a C or C++ program names its files without their folders',
  () => {
    writeFileSync(join(headers, 'part.h'), 'static const char *part(void) { return __FILE__; }\n')
    const start = ['#include <assert.h>', '#include <stdio.h>', '#include "part.h"']
    const main = (more: string): string =>
      `int main(int n, char **a) { long m = n * 7L; assert(m > 0); printf("%s %s", __FILE__, part()); ${more} }`
    expect(buildAndRun('cc', 'model.c', [...start, main('')])).toBe('model.c part.h')
    const lambda = 'template <class F> int show(F) { return fputs(__PRETTY_FUNCTION__, stderr); }'
    const cxx = [...start, '#include <iostream>', lambda, main('show([] {}); std::cerr << n;')]
    expect(buildAndRun('c++', 'model.cpp', cxx)).toBe('model.cpp part.h')
  },
  TIMEOUT,
)

it.runIf(checkFortranTools().every(({ remedy }) => remedy === null))(
  'CMP-25 a Fortran program does too, and keeps the paths that its code states',
  () => {
    writeFileSync(join(headers, 'part.blk'), "print '(a)', 'part'\n")
    const lines = ["print '(a)', __FILE__", "include 'part.blk'", "print '(a)', '/data/a.fits'//char(0)"]
    expect(buildAndRun('fc', 'model.F90', [...lines, 'end'])).toMatch(
      /^model\.F90 *\npart\n\/data\/a\.fits\0\n$/,
    )
    expect(buildAndRun('f77', 'model.f', ["      print '(a)', 'old'", '      end'])).toBe('old\n')
  },
  TIMEOUT,
)
