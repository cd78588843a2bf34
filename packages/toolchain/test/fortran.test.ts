import { afterEach, describe, expect, it, vi } from 'vitest'
import { assertRewritesMatch, retargetIr } from '../src/fortran/ir.ts'
import { lapackFileOf } from '../src/fortran/lapack.ts'
import { parseFortranCommandLine } from '../src/fortran/options.ts'
import { checkFortranTools, runCompiler } from '../src/index.ts'

const parse = (line: string) => parseFortranCommandLine(line.split(' '))

afterEach(() => vi.unstubAllEnvs())

describe('askee fc', () => {
  it('WSM-10 translates gfortran’s options, and keeps the order of the linker’s inputs', () => {
    const line =
      '-Ofast -Wall -ffree-line-length-none -J mod -I inc a.F90 -L lib -lx b.o -Wl,-s -lgfortran -o p'
    expect(parse(line)).toEqual({
      flags: ['-O3', '-Iinc', '-module-dir', 'mod'],
      inputs: ['a.F90', '-L', 'lib', '-lx', 'b.o', '-Wl,-s'],
      sources: ['a.F90'],
      output: 'p',
      stage: undefined,
    })
    expect(() => parse('a.f90 -o')).toThrow('-o needs a value')
  })

  it('WSM-10 never drops an option that changes the meaning of a program', () => {
    const options = [
      ...[
        '-fdefault-real-8',
        '-fdefault-integer-8',
        '-freal-4-real-8',
        '-finit-local-zero',
        '-fno-automatic',
        '-fno-align-commons',
      ],
      ...['-fconvert=big-endian', '-frecord-marker=8', '-fbackslash', '-fcoarray=lib', '-fno-underscoring'],
    ]
    expect(parseFortranCommandLine(options).flags).toEqual(options)
  })

  it('WSM-10 names the package to install, as askee doctor does', async () => {
    vi.stubEnv('PATH', '')
    const ignore = () => {}
    const version = runCompiler('fc', ['--version'], { note: ignore, stdout: ignore, stderr: ignore })
    await expect(version).rejects.toThrow('apt-get install flang-19')
    expect(checkFortranTools()).toEqual([
      { command: 'askee fc', remedy: expect.stringContaining('apt-get install flang-19') },
      { command: 'askee f77', remedy: expect.stringContaining('apt-get install f2c') },
    ])
  })

  it('WSM-10 pads procedure pointer components to 8 bytes, but not the pointers in descriptors', () => {
    const ir = `%t = type { i32, ptr, %u, { ptr, i64 }, ptr }
@v = global %t { i32 3, ptr @f, %u { i32 0 }, { ptr, i64 } { ptr null, i64 8 }, ptr null }
`
    expect(retargetIr(ir)).toBe(`%t = type { i32, <2 x ptr>, %u, { ptr, i64 }, <2 x ptr> }
@v = global %t { i32 3, <2 x ptr> <ptr @f, ptr null>, %u { i32 0 }, { ptr, i64 } { ptr null, i64 8 }, <2 x ptr> <ptr null, ptr null> }
`)
  })

  it('WSM-10 declares a complex argument as the plain pointer that calls pass', () => {
    const ir = retargetIr('declare double @cabs(ptr byval({ double, double }) align 4)\n')
    expect(ir).toBe('declare double @cabs(ptr align 4)\n')
  })

  it.each([
    ['after', '%2 = call i64 @f(ptr %0)\n  %3 = call ptr @llvm.stacksave.p0()'],
    ['before', '%3 = call ptr @llvm.stacksave.p0()\n  %2 = call i64 @f(ptr %0)'],
  ])('WSM-10 returns a complex number in memory if the stack is saved %s the call', (_, call) => {
    const ir = retargetIr(`declare i64 @f(ptr)
  ${call}
  store i64 %2, ptr %1, align 8
  %4 = load { float, float }, ptr %1, align 4
  call void @llvm.stackrestore.p0(ptr %3)
`)
    expect(ir).toContain('declare void @f(ptr sret({ float, float }), ptr)')
    expect(ir).toContain('call void @f(ptr sret({ float, float }) %1, ptr %0)')
  })

  it('WSM-10 refuses a flang whose code a rewrite does not match', () => {
    const sample = 'target triple = "i686"\ndefine i32 @main(i32 %argc, ptr %argv, ptr %envp) {\n}\n'
    expect(() => assertRewritesMatch(sample)).toThrow(/unexpected code for complex arguments, main, malloc/)
  })

  it.each(['@c_ = common global { i32 } zeroinitializer', '  call void @llvm.init.trampoline(ptr %t)'])(
    'WSM-10 refuses code that a rewrite has missed: %s',
    (line) => expect(() => retargetIr(`${line}\n`)).toThrow(`cannot adapt: ${line.trim()}`),
  )

  it.each([
    ['dgesv_', 'dgesv'],
    ['cblas_dgemm', 'cblas_dgemm'],
    ['LAPACKE_dsyev_work', 'lapacke_dsyev_work'],
    ['RowMajorStrg', 'cblas_globals'],
    ['_QMla_xisnanPdisnan', 'la_xisnan'],
  ])('WSM-10 finds %s in the file %s of LAPACK', (symbol, file) => {
    expect(lapackFileOf(symbol)).toBe(file)
  })
})
