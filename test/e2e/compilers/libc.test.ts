/** The first run downloads the toolchain and builds its libraries. */
import { spawnSync } from 'node:child_process'
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { libcIncludeFolders } from '../../../packages/toolchain/src/headers.ts'
import { RUNTIME } from '../../../packages/toolchain/src/libraries.ts'
import { findZig } from '../../../packages/toolchain/src/zig.ts'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'

/** Parts of other headers, and headers that only include one of the Linux kernel, which the compiler does not have. */
const SKIPPED_HEADERS = /^(?:bits\/|__|sys\/(?:kd|soundcard|vt)\.h)/
/** The standards allow these to exist only as macros. */
const MACROS = ['alloca', 'sigsetjmp']

/** A node of clang's syntax tree. */
interface Declaration {
  readonly kind: string
  readonly name: string
  readonly isImplicit?: boolean
  readonly storageClass?: string
  readonly type: { readonly qualType: string }
  readonly inner?: readonly Declaration[]
}

const cwd = mkdtempSync(join(tmpdir(), 'askee-libc-'))
afterAll(() => rmSync(cwd, { recursive: true }))

function askee(...args: string[]): { stdout: string; stderr: string } {
  const result = spawnSync(process.execPath, [ASKEE_BIN_PATH, ...args], { cwd, encoding: 'utf8' })
  expect(result.status, result.stderr).toBe(0)
  return result
}

/** Returns a C function that calls the declared function with arguments of the declared types. */
function defineCaller({ name, inner = [] }: Declaration): string {
  const values = inner
    .filter(({ kind }) => kind === 'ParmVarDecl')
    .map(({ type }) => `*(__typeof__(${type.qualType}) *)data`)
  return `static void call_${name}(void *data) { ${MACROS.includes(name) ? name : `(${name})`}(${values.join()}); }`
}

it('WSM-6 every function that the C headers declare links with its declared type', async () => {
  const zig = await findZig({ note: () => {}, stdout: () => {}, stderr: () => {} })
  const headers = [...libcIncludeFolders(zig), join(RUNTIME, 'include')]
    .flatMap((folder) => globSync('**/*.h', { cwd: folder }))
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => !SKIPPED_HEADERS.test(path))
  const includes = [...new Set(headers)].sort().map((path) => `#include <${path}>`)
  const flags = ['-D_GNU_SOURCE', '-fno-builtin', '-w']
  writeFileSync(join(cwd, 'headers.c'), includes.join('\n'))
  const dump = spawnSync(
    process.execPath,
    [ASKEE_BIN_PATH, 'cc', ...flags, '-fsyntax-only', '-Xclang', '-ast-dump=json', 'headers.c'],
    { cwd, encoding: 'utf8', maxBuffer: 1 << 30 },
  )
  expect(dump.stderr).not.toContain('error:')
  const functions = new Map(
    (JSON.parse(dump.stdout) as Declaration).inner
      ?.filter(
        ({ kind, isImplicit, storageClass }) =>
          kind === 'FunctionDecl' && !isImplicit && storageClass !== 'static',
      )
      .map((declaration) => [declaration.name, declaration]),
  )
  expect([...functions.keys()]).toEqual(
    expect.arrayContaining(['printf', 'mlock', 'epoll_wait', 'drand48_r']),
  )

  const source = [
    ...includes,
    ...Array.from(functions.values(), defineCaller),
    `void (*callers[])(void *) = {${Array.from(functions.keys(), (name) => `call_${name}`).join()}};`,
    'int main(int count, char **args) { if (count > 1) callers[count](args); }',
  ]
  writeFileSync(join(cwd, 'all.c'), source.join('\n'))
  const { stderr } = askee('cc', ...flags, '-O0', '-Wl,--fatal-warnings', 'all.c', '-o', 'all.wasm')
  expect(stderr).not.toContain('trap')
  askee('run', 'all.wasm', '--local')
})

it('WSM-6 memory maps are whole pages, C11 threads work, and what cannot work fails with a warning', () => {
  writeFileSync(join(cwd, 'data'), 'x'.repeat(70_000))
  const { stderr } = askee('cc', '-D_GNU_SOURCE', join(import.meta.dirname, 'libc.c'), '-o', 'libc.wasm')
  const [, names] = /refers to (.*)\. Such calls will fail with ENOSYS/.exec(stderr) ?? []
  expect(names?.split(', ').sort()).toEqual(['getpass', 'pipe2', 'posix_spawnattr_init'])
  expect(askee('run', 'libc.wasm', '--local', '--files', 'data').stderr).toMatch(/^[\w.]+: checked 1$/m)
})

it('WSM-12 a program that calls nothing but localtime has the time zone', () => {
  const main = 'int main(void) { return localtime(&(time_t){0})->tm_hour != 9; }'
  writeFileSync(join(cwd, 'zone.c'), `#include <time.h>\n${main}`)
  askee('cc', 'zone.c', '-o', 'zone.wasm')
  askee('run', 'zone.wasm', '--local', '--env', 'TZ=Asia/Tokyo')
})
