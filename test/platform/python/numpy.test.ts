import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { LARGE_COMPILED_PACKAGES } from '../../../packages/jobs/src/python/packages.ts'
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

  // The suite could import anything, so only the hidden option selects the small form, which NumPy jobs get.
  const options = [
    '--no-compare',
    '--time',
    '30m',
    '--files',
    'suite.zip',
    '--omit',
    ...LARGE_COMPILED_PACKAGES,
  ]
  const command = [ASKEE_BIN_PATH, 'run', 'run.py', '--local', ...options]
  const { stdout, stderr } = spawnSync(process.execPath, command, { cwd, encoding: 'utf8' })
  process.stderr.write(stdout)
  expect(stdout, stderr).toMatch(/^\d{3,} passed(?!.*error)/m)
  expect(stderr).not.toContain('The task runs again')
})
