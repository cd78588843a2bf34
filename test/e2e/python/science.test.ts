/** The Python package's own tests that need NumPy, SciPy, pandas and scikit-learn. */
import { execFile } from 'node:child_process'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, it } from 'vitest'
import { discoverPythonTests } from '../../fixtures/python-tests.ts'
import { installScientificPython } from '../../fixtures/scientific-python.ts'

const PACKAGE = join(import.meta.dirname, '../../../packages/python')
/** One test uses a switch of glibc for x64, and two need a copy of the process, which only Linux has. */
const SUMMARY =
  process.platform === 'linux' && process.arch === 'x64' ? /\nOK\n$/ : /\nOK( \(skipped=[13]\))?\n$/

describe('askee.map', () => {
  it.each(discoverPythonTests('science'))('WSM-8 %s', async (_, file) => {
    const bin = installScientificPython()
    const env = {
      PATH: bin + delimiter + process.env.PATH,
      PYTHONPATH: [join(PACKAGE, 'src'), join(PACKAGE, 'tests')].join(delimiter),
      PYTHONPYCACHEPREFIX: join(bin, '../bytecode'),
    }
    const options = { cwd: join(PACKAGE, 'tests/science'), env }
    const { stderr } = await promisify(execFile)('python3', ['-m', 'unittest', file], options)
    expect(stderr).toMatch(/Ran [1-9]\d* tests?/)
    expect(stderr).toMatch(SUMMARY)
  })
})
