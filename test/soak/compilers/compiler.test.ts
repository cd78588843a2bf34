/** The first run downloads the toolchain and builds its libraries, which takes minutes. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'

const PROGRAMS = join(import.meta.dirname, '../../../apps/cli/test/programs')
const folder = mkdtempSync(join(tmpdir(), 'askee-cc-test-'))
afterAll(() => rmSync(folder, { recursive: true }))

const run = (command: string, ...args: string[]) =>
  spawnSync(command, args, { cwd: folder, encoding: 'utf8', env: { ...process.env, TZ: 'UTC' } })
const askee = (...args: string[]) => run(process.execPath, ASKEE_BIN_PATH, ...args)

/** Compiles a C program from text. */
function compile(name: string, text: string, ...flags: string[]) {
  writeFileSync(join(folder, `${name}.c`), text)
  return askee('cc', `${name}.c`, '-o', `${name}.wasm`, ...flags)
}

describe('askee cc and askee c++', () => {
  it("WSM-8 builds LightGBM's use of aligned memory and socket options", () => {
    const source = `#include <xmmintrin.h>
      #include <mm_malloc.h>
      #include <sys/socket.h>
      int options[] = {SO_RCVTIMEO, SO_RCVBUF, SO_SNDBUF};
      int main() { void *volatile p = _mm_malloc(5, 256); int rest = (long)p % 256; _mm_free(p); return !p || rest; }`
    writeFileSync(join(folder, 'aligned.cpp'), source)
    const built = askee('c++', 'aligned.cpp', '-o', 'aligned.wasm')
    expect(built.status, built.stderr).toBe(0)
    expect(askee('run', 'aligned.wasm', '--local').status).toBe(0)
  })

  it.for([
    ['posix.c', ['-lz']],
    ['threads.c', ['-pthread']],
    ['sse.c', ['-msse4.1']],
    ['exceptions.cpp', ['-pthread']],
  ] as const)(
    'WSM-8 %s, run as a task, prints the same output as its native gcc build',
    ([name, flags], { skip }) => {
      const [gcc, ours] = name.endsWith('.c') ? ['gcc', 'cc'] : ['g++', 'c++']
      if (run(gcc, join(PROGRAMS, name), '-o', 'native', ...flags).status !== 0)
        skip(`${gcc} cannot build it here`)
      const built = askee(ours, join(PROGRAMS, name), '-o', `${name}.wasm`, ...flags)
      expect(built.status, built.stderr).toBe(0)
      const native = run('./native')
      const task = askee('run', `${name}.wasm`, '--local', '--ok-exit', '3')
      expect({ status: task.status, stdout: task.stdout }, task.stderr).toEqual({
        status: 0,
        stdout: native.stdout,
      })
    },
  )

  it('WSM-8 a compiled program reports an uncaught C++ exception', () => {
    askee('c++', join(PROGRAMS, 'exceptions.cpp'), '-o', 'uncaught.wasm')
    expect(askee('run', 'uncaught.wasm', '--local', '--', 'throw').stderr).toContain('nobody catches this')
  })

  it('WSM-6 a compiled program reports a deadlock of its threads', () => {
    compile('stuck', '#include <semaphore.h>\nint main(void) { sem_t never = {0}; sem_wait(&never); }')
    expect(askee('run', 'stuck.wasm', '--local').stderr).toContain('deadlock')
  })

  it('WSM-6 the compiler warns about exactly the unsupported functions that the program uses', () => {
    const { status, stderr } = compile('forks', '#include <unistd.h>\nint main(void) { return fork(); }')
    expect([status, stderr]).toEqual([0, expect.stringContaining('forks.wasm refers to fork. ')])
  })

  it('WSM-6 the compiler repairs calls to wrongly declared functions, and names the calls that it cannot repair', () => {
    writeFileSync(
      join(folder, 'real.c'),
      '#include <stdio.h>\nvoid show(long long n) { printf("%lld", n); }\ndouble half(double x) { return x / 2; }',
    )
    const { stderr } = compile(
      'implicit',
      'int main(int c, char **v) { show(-4, 5); return c > 1 && half(1); }',
      'real.c',
      '-w',
    )
    expect(stderr).toContain('refers to half. Such calls will trap')
    expect(askee('run', 'implicit.wasm', '--local').stdout).toBe('-4')
  })

  it('WSM-6 with -fcommon, if two files define a variable, the linker keeps the definition that has an initializer', () => {
    writeFileSync(join(folder, 'a.c'), 'int n, zero; int get(void) { return n + zero; }')
    writeFileSync(
      join(folder, 'b.c'),
      '#include <stdio.h>\nint n = 5, zero, get(void); int main(void) { printf("%d", get()); }',
    )
    askee('cc', '-fcommon', '-c', 'a.c', 'b.c')
    expect(askee('cc', 'a.o', 'b.o', '-o', 'common.wasm').stderr).toBe('')
    expect(askee('run', 'common.wasm', '--local').stdout).toBe('5')
  })

  it('WSM-6 a native object file is refused with advice on what to do', () => {
    writeFileSync(join(folder, 'part.c'), 'int main(void) {}')
    run('gcc', '-c', 'part.c')
    const { status, stderr } = askee('cc', 'part.o')
    expect([status, stderr, existsSync(join(folder, 'a.out'))]).toEqual([
      1,
      expect.stringContaining('make clean'),
      false,
    ])
  })

  it('WSM-10 finds main in an archive', () => {
    compile('start', '#include <stdio.h>\nint main(int count, char **args) { printf("%d", count); }', '-c')
    run('ar', 'rcs', 'libstart.a', 'start.wasm')
    expect(compile('library-main', 'int unused;', 'libstart.a').stderr).toBe('')
    expect(askee('run', 'library-main.wasm', '--local').stdout).toBe('1')
  })

  it('WSM-6 a program that links an archive made by the system’s ar can run and read its environment', () => {
    writeFileSync(join(folder, 'show.c'), '#include <stdio.h>\nvoid show(char *text) { puts(text); }')
    askee('cc', '-c', 'show.c')
    run('ar', 'rcs', 'libshow.a', 'show.o')
    const main = 'void show(char *);\nint main(int argc, char **argv, char **env) { show(*env); }'
    expect(compile('env', main, '-L.', '-lshow')).toMatchObject({ status: 0, stderr: '' })
    expect(askee('run', 'env.wasm', '--local', '--env', 'A=b').stdout).toBe('A=b\n')
  })
})

describe.runIf(run('getconf', 'GNU_LIBC_VERSION').status === 0)('the C library of askee cc', () => {
  it.for(['files', 'formats', 'math', 'memory', 'numbers', 'options', 'random', 'text', 'time'])(
    'WSM-9 behaves as glibc does: %s',
    (name) => {
      const args = ['-w', join(PROGRAMS, 'libc', `${name}.c`), '-lm', '-o']
      expect(run('gcc', ...args, 'native').stderr).toBe('')
      const built = askee('cc', ...args, 'libc.wasm')
      expect(built.status, built.stderr).toBe(0)
      const { status, stdout } = run('./native')
      expect(status).toBe(0)
      expect(askee('run', 'libc.wasm', '--local').stdout).toBe(stdout)
    },
  )

  it('WSM-9 getopt stops at an operand in a program that asks for strict POSIX', () => {
    const text = '#include <unistd.h>\nint main(int c, char **v) { return getopt(c, v, "k") != -1; }'
    compile('strict', text, '-D_POSIX_C_SOURCE=200809L')
    expect(askee('run', 'strict.wasm', '--local', '--', 'operand', '-k').status).toBe(0)
  })
})

describe('programs that were written for gcc', () => {
  it('WSM-9 old C++ builds, with a warning for each thing that behaves otherwise', () => {
    const { status, stderr } = askee('c++', join(PROGRAMS, 'old.cpp'), '-fipa-pta', '-o', 'old.wasm')
    expect(status, stderr).toBe(0)
    for (const text of ['denormals are kept', 'other numbers than with g++', 'ignores srand'])
      expect(stderr).toContain(text)
    expect(askee('run', 'old.wasm', '--local').stdout).toBe('3\n')
  })

  it('WSM-6 a library that was built with -shared is linked statically', () => {
    writeFileSync(join(folder, 'greet.c'), '#include <stdio.h>\nvoid greet(void) { puts("hello"); }')
    askee('cc', '-shared', '-fPIC', '-Wl,-soname,libgreet.so.1', 'greet.c', '-o', 'libgreet.so')
    compile('greets', 'void greet(void);\nint main(void) { greet(); }', '-L.', '-lgreet')
    expect(askee('run', 'greets.wasm', '--local').stdout).toBe('hello\n')
  })
})

describe.runIf(run('f2c', '--version').error === undefined)('askee f77', () => {
  it('WSM-6 a program of several files has the output and exit code that gfortran gives it', () => {
    const sources = ['main.f', 'fill.F'].map((name) => join(PROGRAMS, 'fortran', name))
    const compiled = askee('f77', '-std=legacy', '-DVALUE=7', '-c', ...sources)
    expect(compiled.status, compiled.stderr).toBe(0)
    expect(askee('f77', 'main.o', 'fill.o', '-o', 'fortran.wasm').stderr).toBe('')
    const { status, stdout, stderr } = askee('run', 'fortran.wasm', '--local', '--', 'word')
    expect(stdout, stderr).toBe(' 7 0  0.50 1099511627776 wo\\n\n')
    expect([status === 0, stderr]).toEqual([false, expect.stringContaining('STOP 3')])
  })

  it('WSM-10 takes BLOCK DATA from an archive, unless the program has its own', () => {
    const write = (name: string, ...lines: string[]) =>
      writeFileSync(join(folder, name), [...lines, 'END'].map((line) => `      ${line}\n`).join(''))
    write('print.f', 'COMMON /C/ N', "PRINT '(I1)', N")
    for (const n of [3, 7]) write(`data${n}.f`, 'BLOCK DATA', 'COMMON /C/ N', `DATA N /${n}/`)
    askee('f77', '-c', 'print.f', 'data3.f', 'data7.f')
    run('ar', 'rc', 'libdata.a', 'data7.o')
    const print = (...objects: string[]) => {
      expect(askee('f77', 'print.o', ...objects, '-L.', '-ldata', '-o', 'data.wasm').stderr).toBe('')
      return askee('run', 'data.wasm', '--local').stdout
    }
    expect([print(), print('data3.o')]).toEqual(['7\n', '3\n'])
  })

  it('WSM-6 names the line of Fortran 90 in a .f file', () => {
    writeFileSync(join(folder, 'new.f'), '      REAL, ALLOCATABLE :: A(:)\n      END\n')
    expect(askee('f77', 'new.f').stderr).toMatch(/new\.f: Error on line 1.*Fortran 90/s)
  })
})

describe('link-time optimization in askee cc', () => {
  const read = (name: string) => readFileSync(join(folder, name), 'latin1')
  beforeAll(() => {
    writeFileSync(
      join(folder, 'triple.c'),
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
  })

  it.for([
    ['inlines a function from an archive by default', [], false],
    ['keeps a function from an archive with -fno-lto', ['-fno-lto'], true],
  ] as const)('WSM-6 %s', ([, flags, isKept]) => {
    askee('cc', '-c', 'main.c', 'triple.c')
    run('ar', 'rcs', 'libtriple.a', 'triple.o')
    askee('cc', 'main.o', '-L.', '-ltriple', '-o', 'program.wasm', ...flags)
    expect(read('program.wasm').includes('tripled')).toBe(isKept)
    expect(read('program.wasm').includes('askee.bitcode')).toBe(false)
    expect(askee('run', 'program.wasm', '--local', '--', 'second').stdout).toBe('6')
  })

  it('WSM-9 does not change the results of math functions', () => {
    const text = `#include <math.h>
      #include <stdio.h>
      int tripled(int);
      int main(int argc, char **argv) {
        for (double x = tripled(argc); x < 30; x += 0.1)
          printf("%a %a %a %a %La %La\\n", exp(x), log(x), log2(x), expf(x), sinl(x), sqrtl(x));
      }`
    const [optimized, plain] = ['-flto', '-fno-lto'].map((flag) => {
      expect(compile('libm', text, 'triple.c', flag).stderr).toBe('')
      return askee('run', 'libm.wasm', '--local').stdout
    })
    expect(plain).toContain('0x1.')
    expect(optimized).toBe(plain)
  })

  it.for([
    ['a parameter', 'char up(char c) { return c - 32; }', 'int up(int);'],
    ['a result', 'short up(int c) { return c - 32; }', ''],
  ])(
    'WSM-6 does not break a call when the caller assumes int but the function has %s of a narrower type',
    ([, definition, declaration]) => {
      writeFileSync(join(folder, 'up.c'), `${definition}`)
      writeFileSync(
        join(folder, 'caller.c'),
        `#include <stdio.h>\n${declaration}\nint main(int argc, char **argv) { printf("%d", up(96 + argc)); }`,
      )
      askee('cc', 'up.c', 'caller.c', '-o', 'narrow.wasm')
      expect(askee('run', 'narrow.wasm', '--local').stdout).toBe('65')
    },
  )

  it('WSM-6 writes the dependency file that -MMD asks for', () => {
    askee('cc', '-MMD', '-c', 'triple.c', '-o', 'renamed.o')
    expect(read('renamed.d')).toMatch(/^renamed\.o: triple\.c/)
  })
})
