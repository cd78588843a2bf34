import { execFileSync, spawnSync } from 'node:child_process'
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { installPackage } from '../../fixtures/package.ts'

const ROOT = join(import.meta.dirname, '../../..')
const GUIDE = readFileSync(join(ROOT, 'docs/install.md'), 'utf8')
const [PLAIN = '', WITH_SCIENCE = ''] = GUIDE.match(/^pip install .*/gm) ?? []
const hasVenv = spawnSync('python3', ['-c', 'import venv, ensurepip']).status === 0

describe.skipIf(process.platform === 'win32' || !hasVenv)('the Python package of an installed askee', () => {
  let prefix: string
  let venv: string
  /** Runs a line in the virtual environment, with `askee` on the PATH and without a package index. */
  const runLine = (line: string): string =>
    execFileSync('sh', ['-c', line], {
      cwd: venv,
      env: { PATH: `${venv}/bin:${prefix}/bin:/usr/bin:/bin`, PIP_NO_INDEX: '1' },
      encoding: 'utf8',
      stdio: 'pipe',
    })

  beforeAll(() => {
    prefix = installPackage()
    venv = mkdtempSync(join(tmpdir(), 'askee-venv-'))
    execFileSync('python3', ['-m', 'venv', venv])
    runLine(PLAIN)
  })
  afterAll(() => rmSync(venv, { recursive: true, force: true }))

  it("WSM-8 is installed completely by the guide's line", () => {
    const list = (cwd: string): string[] => globSync('askee/**/*.{py,typed}', { cwd }).sort()
    const site = runLine(`python -c 'import askee; print(askee.__path__[0])'`).trim()
    expect(list(join(site, '..'))).toEqual(list(join(ROOT, 'packages/python/src')))
  })

  it('WSM-8 asks pip for the libraries of an extra', () => {
    expect(() => runLine(WITH_SCIENCE)).toThrow(/No matching distribution found for .*extra == "science"/)
  })

  it('WSM-8 finds the command when neither it nor Node is on the PATH', () => {
    const code = `from askee._client.command import find_command; print(*find_command())`
    const command = runLine(`PATH="${venv}/bin" python -c '${code}'`)
    expect(command).toContain(join(prefix, 'lib/node_modules/askee'))
    expect(runLine(command.replace('\n', ' --version'))).toBe(runLine('askee --version'))
  })

  it('WSM-8 comes without bytecode and build leftovers', () => {
    const files = globSync('lib/node_modules/askee/lib/packages/python/**/*.*', { cwd: prefix })
    expect(files.filter((file) => !file.endsWith('.py'))).toEqual([expect.stringMatching(/\.whl$/)])
  })
})
