import { execFileSync, spawn } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { waitForCommandExit } from './askee.ts'
import { PythonProjectFixture, pythonTestSkipReason, REPOSITORY_ROOT_PATH } from './python-folder.ts'

/** The PyPI package that is used to test the documented example. */
const SNAKEMAKE = 'snakemake==9.27.1'
const folder = new PythonProjectFixture()
const at = (name: string): string => folder.at(name)
const reason = pythonTestSkipReason()
afterAll(() => folder.stop())

it.skipIf(reason !== null)(
  `CMP-9 the documented Snakemake rule works${reason === null ? '' : `: ${reason}`}`,
  async ({ skip }) => {
    await folder.start('pip')
    // Skip byte-compiling: it would take longer than the test, which uses only a part.
    const install = ['install', '--quiet', '--no-compile', SNAKEMAKE]
    try {
      execFileSync(at('venv/bin/pip'), install, { stdio: 'pipe' })
    } catch (error) {
      return skip(`no Snakemake here: ${(error as Error).message}`)
    }
    const page = readFileSync(join(REPOSITORY_ROOT_PATH, 'docs/researchers/programs.md'), 'utf8')
    const workflow = at('my-task')
    writeFileSync(join(workflow, 'Snakefile'), /```python\n(names = .*?)```/s.exec(page)?.[1] ?? '')
    mkdirSync(join(workflow, 'data'))
    writeFileSync(join(workflow, 'data/a.txt'), '1 3\n')
    writeFileSync(join(workflow, 'data/b.txt'), '2 3\n')
    const path = `${join(REPOSITORY_ROOT_PATH, 'node_modules/.bin')}:${process.env.PATH}`
    const env = { PATH: path, HOME: at('home'), XDG_DATA_HOME: at('home') }
    const run = await waitForCommandExit(
      spawn(at('venv/bin/snakemake'), ['--cores', '1'], { cwd: workflow, env }),
    )
    expect(run, run.stderr).toMatchObject({ code: 0 })
    expect(readFileSync(join(workflow, 'summary.txt'), 'utf8')).toBe(
      '2 numbers, mean 2.000000, deviation 1.000000\n2 numbers, mean 2.500000, deviation 0.500000\n',
    )
  },
)
