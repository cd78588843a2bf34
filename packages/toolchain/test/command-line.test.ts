import { describe, expect, it } from 'vitest'
import { isCxxSource, parseCommandLine } from '../src/command-line.ts'

const parse = (line: string) => parseCommandLine(line.split(' '))

describe('the command line of askee cc', () => {
  it('WSM-6 separates sources, compiler flags and linker inputs, and keeps their order', () => {
    expect(parse('-O3 -I inc a.c -DX=1 b.o -L . -lfoo -x c++ c.txt -x none d.a -include e.h -oout')).toEqual({
      links: true,
      compilerFlags: ['-O3', '-I', 'inc', '-DX=1', '-include', 'e.h'],
      inputs: [{ path: 'a.c' }, 'b.o', '-L.', '-lfoo', { path: 'c.txt', language: 'c++' }, 'd.a'],
      output: 'out',
    })
  })

  it.each(['-c a.c', '-E a.c', '-MM a.c', '--version', '-v'])('WSM-6 does not link for %s', (line) => {
    expect(parse(line).links).toBe(false)
  })

  it('WSM-6 drops flags that do not apply to WebAssembly', () => {
    const flags =
      '-march=native -m64 -mavx2 -fPIC -flto -I/usr/include -pthread -static -arch arm64 -lm -lpthread -ldl'
    const linker = '-Wl,-z,relro,-E -Wl,--as-needed -Wl,-rpath -Wl,/lib -Xlinker --version-script=x -z now'
    expect(parse(`a.o ${flags} ${linker} -Wl,-z,stack-size=9,--gc-sections`)).toMatchObject({
      compilerFlags: [],
      inputs: ['a.o', '-z', 'stack-size=9', '--gc-sections'],
    })
  })

  it('WSM-10 announces OpenMP, but does not let clang generate threads', () => {
    for (const flags of ['-fopenmp', '-fopenmp=libomp', '-Xclang -fopenmp'])
      expect(parse(flags).compilerFlags).toEqual(['-D_OPENMP=201511'])
    expect(parse('-fopenmp -fno-openmp').compilerFlags).toEqual([])
  })

  it('WSM-6 defines the macros of the requested SSE level', () => {
    expect(parse('-msse4.2 -mno-sse3').compilerFlags).toEqual(['-D__SSE__', '-D__SSE2__'])
    expect(parse('-msse4.1 -msse2').compilerFlags).toContain('-D__SSE4_1__')
  })

  it('WSM-6 is refused if it names newer Fortran or omits an option’s value', () => {
    expect(() => parse('-c a.F90')).toThrow('use askee fc')
    expect(() => parse('a.c -o')).toThrow('-o needs a value')
  })

  it('WSM-6 treats a .c file as C, whereas askee c++ treats it as C++', () => {
    const source = (path: string) => ({ path, language: undefined })
    expect([isCxxSource(source('a.c'), false), isCxxSource(source('a.c'), true)]).toEqual([false, true])
    expect(isCxxSource(source('a.cc'), false)).toBe(true)
  })
})
