import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'

const PYTEST = ['pytest==8.4.2', 'pluggy==1.6.0', 'iniconfig==2.1.0', 'pygments==2.19.2']
const TESTS = ['_core/tests/test_multiarray.py', 'linalg/tests/test_linalg.py']

it("WSM-11 NumPy's own tests of products and linear algebra pass in a task", { timeout: 1_800_000 }, () => {
  const cwd = mkdtempSync(join(tmpdir(), 'askee-numpy-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const run = (command: string, ...args: string[]) => execFileSync(command, args, { cwd, encoding: 'utf8' })
  const askee = (...args: string[]) => run(process.execPath, ASKEE_BIN_PATH, ...args)
  const install = (target: string, ...packages: string[]) => {
    const options = [
      '--quiet',
      '--no-deps',
      '--no-compile',
      '--only-binary=:all:',
      '--python-version=3.14',
      '--ignore-requires-python',
    ]
    run('python3', '-m', 'pip', 'install', ...options, '--target', target, ...packages)
  }
  install('wheel', `numpy==${JSON.parse(askee('runtime', '--json')).packages.numpy}`)
  install('suite', ...PYTEST)
  for (const path of TESTS) cpSync(join(cwd, 'wheel/numpy', path), join(cwd, 'suite', basename(path)))
  run('python3', '-c', 'import shutil; shutil.make_archive("suite", "zip", "suite")')
  cpSync(join(import.meta.dirname, 'numpy-suite.py'), join(cwd, 'run.py'))

  const output = askee('run', 'run.py', '--local', '--no-compare', '--time', '30m', '--files', 'suite.zip')
  process.stderr.write(output)
  expect(output).toMatch(/^\d{3,} passed(?!.*error)/m)
})
