/** The Python package's own tests that need NumPy, SciPy, pandas and scikit-learn. */
import { execFile } from 'node:child_process'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, it } from 'vitest'
import { installScientificPython } from '../../fixtures/scientific-python.ts'

const PACKAGE = join(import.meta.dirname, '../../../packages/python')
/** One test uses a switch of glibc for x64, and two need a copy of the process, which only Linux has. */
const SUMMARY =
  process.platform === 'linux' && process.arch === 'x64' ? /\nOK\n$/ : /\nOK( \(skipped=[13]\))?\n$/

describe('askee.map', () => {
  it.each([
    ['decodes results as plain data, without running code', 'test_answers'],
    ['WSM-11 imitates Numba and joblib', 'test_science_stand_ins'],
    ["compares results with the researcher's own Python", 'test_comparison'],
  ])('WSM-8 %s', async (_, file) => {
    const bin = installScientificPython()
    const env = {
      PATH: bin + delimiter + process.env.PATH,
      PYTHONPATH: join(PACKAGE, 'src'),
      PYTHONPYCACHEPREFIX: join(bin, '../bytecode'),
    }
    const options = { cwd: join(PACKAGE, 'tests'), env }
    const { stderr } = await promisify(execFile)('python3', ['-m', 'unittest', file], options)
    expect(stderr).toMatch(/Ran [1-9]\d* tests/)
    expect(stderr).toMatch(SUMMARY)
  })
})
