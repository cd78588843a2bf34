/** The first run downloads the toolchain and builds its libraries, which takes minutes. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'

const has = (command: string): boolean => spawnSync(command, ['--version']).error === undefined

/** Writes a project, and returns functions that run commands in it. */
function createProject(files: Readonly<Record<string, string>>) {
  const cwd = mkdtempSync(join(tmpdir(), 'askee-project-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true })
    writeFileSync(join(cwd, name), text)
  }
  const shell = (script: string) => spawnSync('sh', ['-ec', script], { cwd, encoding: 'utf8' })
  const askee = (...args: string[]) =>
    spawnSync(process.execPath, [ASKEE_BIN_PATH, ...args], { cwd, encoding: 'utf8' })
  /** Returns the script's output, and fails the test if it fails. */
  const build = (script: string): string => {
    const { status, stdout, stderr } = askee('build', 'sh', '-ec', script)
    expect(status, stdout + stderr).toBe(0)
    return stdout
  }
  return { cwd, shell, askee, build }
}

const FACTORIAL = `#include "config.h"
#include <stdio.h>
#if SIZEOF_LONG >= 8
typedef unsigned long u64;
#else
typedef unsigned long long u64;
#endif
int main(void) {
  u64 product = 1;
  #pragma omp parallel for reduction(* : product)
  for (int i = 2; i <= 20; i++) product *= i;
  printf("%llu", (unsigned long long)product);
}`
const RESULT = '2432902008176640000'
const PRINT_SIZE = '#include <stdio.h>\nint main(void) { printf("%d", (int)sizeof(long)); }'

describe.skipIf(process.platform === 'win32')('askee build', () => {
  it.runIf(has('autoconf'))(
    'WSM-10 lets autoconf run its tests as tasks, and refuses a native configuration',
    () => {
      const { shell, askee, build } = createProject({
        'configure.ac': `AC_INIT(f, 1)\nAC_PROG_CC\nAC_CHECK_SIZEOF(long)\nAC_RUN_IFELSE([AC_LANG_PROGRAM()], [], [exit 1])
        AC_CHECK_FUNCS(mlock pipe2)
        AC_CONFIG_HEADERS(config.h)\nAC_CONFIG_FILES(Makefile)\nAC_OUTPUT`,
        'Makefile.in': 'f: f.c config.h\n\t@CC@ f.c -o f',
        'f.c': FACTORIAL,
      })
      shell('autoconf; autoheader; ./configure')
      expect(askee('build', 'make').stderr).toMatch(/made for this computer.*askee build \.\/configure/s)
      expect(build('./configure')).toMatch(/size of long... 4.*mlock... yes.*pipe2... no/s)
      // The recorded compiler also works without askee build.
      expect(shell('make').status).toBe(0)
      expect(askee('run', 'f', '--local').stdout).toBe(RESULT)
      expect(askee('build', 'make').status).toBe(0)
    },
  )

  it.runIf(has('cmake'))(
    'WSM-10 lets CMake run tests, and find OpenMP and zlib but no library of this machine',
    () => {
      const { askee, build } = createProject({
        'CMakeLists.txt': `cmake_minimum_required(VERSION 3.13)\nproject(f C)
        try_run(code compiled \${CMAKE_BINARY_DIR} \${CMAKE_SOURCE_DIR}/size.c RUN_OUTPUT_VARIABLE size)
        file(WRITE config.h "#define SIZEOF_LONG \${size}")
        find_package(OpenMP REQUIRED)\nfind_package(ZLIB REQUIRED)
        find_library(HOST pthread)\nfind_path(HEADER gnu/stubs.h)\nmessage(STATUS "\${size} \${HOST} \${HEADER}")
        include(CheckFunctionExists)\ncheck_function_exists(mlock MLOCK)\ncheck_function_exists(pipe2 PIPE2)
        add_executable(f f.c)\ntarget_link_libraries(f OpenMP::OpenMP_C ZLIB::ZLIB)`,
        'size.c': PRINT_SIZE,
        'f.c': FACTORIAL,
      })
      expect(build('cmake -B out; cmake --build out')).toMatch(
        /4 HOST-NOTFOUND HEADER-NOTFOUND.*mlock - found.*pipe2 - not found/s,
      )
      expect(askee('run', 'out/f', '--local').stdout).toBe(RESULT)
    },
  )

  it.runIf(has('meson'))('WSM-10 lets Meson run tests, and find OpenMP and zlib', () => {
    const { askee, build } = createProject({
      'meson.build': `project('f', 'c')
        size = meson.get_compiler('c').run(files('size.c')).stdout()
        assert(meson.get_compiler('c').has_function('mlock') and not meson.get_compiler('c').has_function('pipe2'))
        configure_file(output: 'config.h', configuration: {'SIZEOF_LONG': size})
        test('f', executable('f', 'f.c', dependencies: [dependency('openmp'), dependency('zlib')]))`,
      'size.c': PRINT_SIZE,
      'f.c': FACTORIAL,
    })
    build('meson setup out; meson test -C out')
    expect(askee('run', 'out/f', '--local').stdout).toBe(RESULT)
  })

  it('WSM-10 runs a generator that a parallel makefile builds with gcc, with its input, files and exit code', () => {
    const { build } = createProject({
      Makefile:
        'all: a b c\na b c:\n\tgcc -x c - -o $@ < copy.c\n\techo piped | ./$@ data/in $@.txt || echo $$? >> $@.txt',
      'copy.c': `#include <stdio.h>
        int main(int count, char **args) {
          FILE *in = fopen(args[1], "r"), *out = fopen(args[2], "w");
          fprintf(out, "%c %c %d ", getchar(), fgetc(in), (int)sizeof(long));
          return 3;
        }`,
      'data/in': 'x',
    })
    expect(build('make -s -j3; cat a.txt b.txt c.txt')).toBe('p x 4 3\n'.repeat(3))
  })

  it('WSM-10 passes SIGTERM to the command, and removes its temporary folder', async () => {
    const script = 'echo "$ASKEE_BUILD"; exec sleep 600'
    const child = spawn(process.execPath, [ASKEE_BIN_PATH, 'build', 'sh', '-c', script])
    const folder = String(await once(child.stdout, 'data')).trim()
    expect(existsSync(folder)).toBe(true)
    child.kill()
    expect([await once(child, 'exit'), existsSync(folder)]).toEqual([[143, null], false])
  })
})

describe('sizes of this machine in askee cc', () => {
  it.for([
    ['a header', '#define SIZEOF_LONG 8', []],
    ['a flag', '', ['-D', 'SIZEOF_LONG=8']],
  ] as const)('WSM-10 are refused in %s, and leave no object', ([, config, flags]) => {
    const { cwd, askee } = createProject({ 'config.h': config, 'f.c': FACTORIAL })
    const { status, stderr } = askee('cc', '-c', 'f.c', ...flags)
    expect(stderr).toMatch(/SIZEOF_LONG.*askee build/s)
    expect([status === 0, existsSync(join(cwd, 'f.o'))]).toEqual([false, false])
  })

  it('WSM-10 are accepted if they are unused or disabled', () => {
    const config = '#define SIZEOF_VOID_P 8\n#ifdef __LP64__\n#define SIZEOF_LONG 8\n#endif'
    const { askee } = createProject({ 'config.h': config, 'f.c': FACTORIAL })
    expect(askee('cc', '-c', 'f.c')).toMatchObject({ status: 0, stderr: '' })
  })
})

it.skipIf(process.platform === 'win32')(
  'WSM-10 the error names an absolute path, and its option sends the file',
  () => {
    const { cwd, askee } = createProject({
      'data/table': 'x',
      'read.c':
        '#include <stdio.h>\nint main(void) { FILE *f = fopen(PATH, "r"); return !f || putchar(fgetc(f)) < 0; }',
    })
    const path = join(cwd, 'data/table')
    askee('cc', `-DPATH="${path}"`, 'read.c')
    expect(askee('run', 'a.out', '--local').stderr).toContain(`--absolute-files ${path}`)
    expect(askee('run', 'a.out', '--local', '--absolute-files', dirname(path))).toMatchObject({
      status: 0,
      stdout: 'x',
    })
  },
)
