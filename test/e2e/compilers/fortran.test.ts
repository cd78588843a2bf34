/** The first run on a machine downloads the compiler and builds Fortran's runtime library, which takes minutes. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { checkFortranTools } from '@askee/toolchain'
import { expect, it, onTestFinished } from 'vitest'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'

const hasFlang = checkFortranTools().some(({ command, remedy }) => command === 'askee fc' && remedy === null)

const SHAPES = `module shapes
  type, abstract :: shape
  contains
    procedure(area_of), deferred :: area
  end type
  abstract interface
    real(8) function area_of(self)
      import
      class(shape), intent(in) :: self
    end function
  end interface
  type, extends(shape) :: circle
    real(8) :: radius
  contains
    procedure :: area
  end type
contains
  real(8) function area(self)
    class(circle), intent(in) :: self
    area = acos(-1d0) * self%radius**2
  end function
end module
`
const MAIN_PROGRAM = `use shapes
class(shape), allocatable :: one
character(:), allocatable :: label
real(8) :: radius
read *, radius
one = circle(radius)
label = trim(adjustl('  area  ')) // ':'
print '(a, f9.5, 2f5.1)', label, one%area(), sqrt(cmplx(-radius**2, 0, 8))
end
`

it.runIf(hasFlang)('WSM-10 askee fc builds a program of two files that runs as a task', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'askee-fortran-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const askee = (...args: string[]) =>
    promisify(execFile)(process.execPath, [ASKEE_BIN_PATH, ...args], { cwd })
  const files = { 'shapes.f90': SHAPES, 'main.f90': MAIN_PROGRAM, 'radius.txt': '2\n' }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text)

  await askee('fc', '-O2', 'shapes.f90', 'main.f90', '-o', 'area.wasm')
  const { stdout } = await askee('run', 'area.wasm', '--local', '--each', 'radius.txt')
  expect(stdout).toBe('area: 12.56637  0.0  2.0\n')
})
