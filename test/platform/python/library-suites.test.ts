/** The libraries' own tests, with the 64-bit integers and with the runtime of the released version. */
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findRuntime } from '@askee/jobs'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { listRuntimeContents } from '../../../packages/jobs/src/python/runtime.ts'
import { buildReleasedVersion } from '../../fixtures/released.ts'
import { SUITES } from './library-suite-files.ts'
import { installSuite, prepareRoot, runSuite, type TestOutcome } from './library-suites.ts'

/** Why a test may fail only with 64-bit integers. Each pattern is for its id and its error. */
const REASONS: Readonly<Record<string, RegExp>> = {
  'expects the type code "l" for int64, or that two codes mean one type':
    /test_scalar_type.*'q'|test_dtype_identity/s,
  'compares the dtype of a narrow result with np.intp, which is int64 in its code':
    /(?:test_count_func|test_size_t|test_find_non_long_args\S+|TestPeakProminences::test_empty|test_svm\.py::test_oneclass) AssertionError/,
  'expects int32, because the platform has 32-bit addresses': /test_factorialx_negative_extend_zero_array/,
  'passes int64 to a compiled function that takes intp, and gets an error with the remedy':
    /expected '(?:const )?intp(?:tr)?_t' but got 'long long'|TestPeakWidths::test_warnings/,
  'passes its own output array to a private compiled function':
    /test_simple_pava|test_sparsetools\.py::test_upcast/,
  "chooses a ufunc's loop by the type code of np.intp": /TestRecurrence::\w+ TypeError: No loop matching/,
  'sees the native sys.maxsize or np.intp, and so tries a shape beyond 32 bits, which raises':
    /test_big_indices|test_array_too_big|test_create_invalid_string_errors|too large to be indexed by int32/,
}

const folder = mkdtempDisposableSync(join(tmpdir(), 'askee-suites-'))
const root = folder.path
let modules: { edited: string; released: string }
let versions: Readonly<Record<string, string>>

beforeAll(async () => {
  const runtime = await findRuntime(undefined, { emit: () => {}, root: '.', usesStdio: false })
  const archive = runtime.library[0]!.source
  const { main } = await buildReleasedVersion()
  const released = JSON.parse(`${execFileSync(process.execPath, [main, 'runtime', '--json'])}`).path
  modules = { edited: runtime.module, released }
  versions = (await listRuntimeContents(runtime)).packages
  prepareRoot(root, archive)
})
afterAll(() => folder.remove())

it.each(Object.entries(SUITES))(
  'WSM-13 each test of %s that fails only with 64-bit integers has a known reason',
  async (library, patterns) => {
    const distribution = library === 'sklearn' ? 'scikit_learn' : library
    const files = installSuite(root, library, `${distribution}==${versions[distribution]}`, patterns)
    const after = await runSuite({ root, library, files, module: modules.edited, isEdited: true })
    const hasFailed = ({ outcome }: TestOutcome): boolean => outcome === 'failed' || outcome === 'crashed'
    const only = [...after.keys()].filter((id) => hasFailed(after.get(id)!))
    const failedFiles = [...new Set(only.map((id) => id.split('::')[0]!))]
    const before = await runSuite({
      root,
      library,
      files: failedFiles,
      only,
      module: modules.released,
      isEdited: false,
    })
    const newFailures = only
      .filter((id) => before.get(id)?.outcome === 'passed')
      .map((id) => `${id} ${after.get(id)?.error}`)
    const count = <T>(items: Iterable<T>, keyOf: (item: T) => string) =>
      [...Map.groupBy(items, keyOf)].map(([key, { length }]) => `${length} ${key}`)
    const reasonOf = (text: string): string =>
      Object.keys(REASONS).find((one) => REASONS[one]!.test(text)) ?? ''
    const summary = [
      count(after.values(), ({ outcome }) => outcome).join(', '),
      ...count(newFailures, reasonOf),
    ]
    process.stderr.write(`${library}: ${summary.join('\n  new: ')}\n`)
    expect(newFailures.filter((text) => reasonOf(text) === '')).toEqual([])
    expect(only.length).toBeLessThan(after.size / 10)
  },
  3_600_000,
)
