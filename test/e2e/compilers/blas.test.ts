/** The first run downloads the toolchain. LAPACK's and NumPy's own tests are in test/platform. */
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Fuel } from '@askee/core'
import { buildExecutionRequest, formatOutcome } from '@askee/sandbox/testing'
import { readPythonKernels } from '@askee/toolchain/python-kernels'
import { prepareTask } from '@askee/wasi'
import { instrument } from '@askee/wasm'
import { describe, expect, it, onTestFinished } from 'vitest'
import { useBothEngines } from '../../../packages/sandbox/test/support/two-engines.ts'
import { compilePythonKernels } from '../../../packages/toolchain/scripts/compile.ts'
import { buildCblasKernels, buildFortranKernels } from '../../../packages/toolchain/src/blas.ts'
import { findZig } from '../../../packages/toolchain/src/zig.ts'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'

const ROUTINES = 'sgemm dgemm cgemm zgemm sgemv dgemv cgemv zgemv sdot ddot cdotu cdotc zdotu zdotc'.split(
  ' ',
)

describe('the SIMD kernels', () => {
  const { portable, native } = useBothEngines()

  it('WSM-11 the checked-in kernels for Python were compiled from the current source', async () => {
    const isCurrent = (await compilePythonKernels()).equals(await readPythonKernels())
    expect(isCurrent, 'run npm run compile -w @askee/toolchain').toBe(true)
  })

  it('WSM-11 products agree with plain loops, and give equal bytes and fuel on both engines', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'askee-blas-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const ignore = (): void => {}
    const zig = await findZig({ note: ignore, stdout: ignore, stderr: ignore })
    // `-lblas` and `-lgsl` link the same files, but download their libraries.
    const symbols = ROUTINES.map((name) => `${name}_`)
    const libraries = [...(await buildFortranKernels(zig, symbols)), await buildCblasKernels(zig)]
    const [source, output] = [join(import.meta.dirname, 'blas.c'), join(folder, 'blas.wasm')]
    const command = [ASKEE_BIN_PATH, 'cc', '-O1', '-fno-lto', source, ...libraries, '-o', output]
    await promisify(execFile)(process.execPath, command)

    const limits = { memoryBytes: 64 << 20, fuel: (10n ** 12n) as Fuel, wallTime: 600_000 }
    const { module } = await prepareTask(readFileSync(output), {
      memoryBytes: limits.memoryBytes,
      input: 'plain',
    })
    const request = buildExecutionRequest(instrument(module).bytes, { limits })
    const [first = '', second] = await Promise.all(
      [portable, native].map(async (engine) => formatOutcome(await (await engine.execute(request)).outcome)),
    )
    expect(Buffer.from(first.split(' ')[0] ?? '', 'hex').toString()).toMatch(
      /^DGEMM 8\ncblas_zgemv 7\n0 failures in 1728 rounds\n\w{8}\n$/,
    )
    expect(second).toBe(first)
  })
})
