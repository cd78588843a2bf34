import { execFileSync, spawn } from 'node:child_process'
import { cpSync, globSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parse } from 'smol-toml'
import { ASKEE_BIN_PATH, waitForCommandExit } from '../../fixtures/askee.ts'

export const PYTHON_PACKAGE_DIRECTORY = fileURLToPath(new URL('../../../packages/python', import.meta.url))

/** Returns the requirements of an extra of the `askee` package. */
function listExtra(extra: string): string[] {
  const { project } = parse(readFileSync(join(PYTHON_PACKAGE_DIRECTORY, 'pyproject.toml'), 'utf8'))
  return (project as Record<string, Record<string, string[]>>)['optional-dependencies']?.[extra] as string[]
}

/** A clean virtual environment with the `askee` package, whose default agent is the mesh's `requester`. */
export class PythonEnvironment {
  readonly #directory: string

  /**
   * @param packages installed from PyPI
   * @param extra an extra of the `askee` package
   */
  constructor(directory: string, packages: readonly string[], extra?: string) {
    this.#directory = directory
    const at = (name: string): string => join(directory, name)
    // Building leaves files next to the sources.
    cpSync(PYTHON_PACKAGE_DIRECTORY, at('package'), { recursive: true })
    // This folder's `.python-version` selects 3.14, because onnxruntime, scikit-image and h5py have no build for 3.15 yet.
    execFileSync('python3', ['-m', 'venv', at('venv')], { cwd: import.meta.dirname })
    this.install(['--no-deps', '--ignore-requires-python', at('package')])
    this.install([...(extra === undefined ? [] : listExtra(extra)), ...packages])
    mkdirSync(at('home'))
    symlinkSync(at('requester'), at('home/askee'))
  }

  install(packages: readonly string[]): void {
    if (packages.length === 0) return
    const pip = join(this.#directory, 'venv/bin/pip')
    execFileSync(pip, ['install', '--quiet', '--no-compile', ...packages], { stdio: 'pipe' })
  }

  /** The environment variables of its processes, which have one BLAS thread. */
  get variables(): NodeJS.ProcessEnv {
    return {
      ...process.env,
      PYTHONDONTWRITEBYTECODE: undefined,
      ASKEE_COMMAND: ASKEE_BIN_PATH,
      XDG_DATA_HOME: join(this.#directory, 'home'),
      OPENBLAS_NUM_THREADS: '1',
    }
  }

  start(...args: readonly string[]) {
    const env = this.variables
    return spawn(join(this.#directory, 'venv/bin/python'), args, { cwd: this.#directory, env })
  }

  /**
   * Runs each test file in a folder of the package's tests as a script, so that its functions are sent as those of a script are.
   * Returns what they print. Throws if a test fails, or if a file does not call `unittest.main`.
   */
  async runTestScripts(folder: 'sandbox' | 'learning'): Promise<string> {
    const files = globSync(`package/tests/${folder}/test_*.py`, { cwd: this.#directory })
    if (files.length === 0) throw new Error(`expected tests in ${folder}`)
    let printed = ''
    for (const file of files) {
      const { code, stdout, stderr } = await waitForCommandExit(this.start(file))
      if (code !== 0 || !/^Ran [1-9]/m.test(stderr)) throw new Error(`${file} has not passed: ${stderr}`)
      printed += stdout
    }
    return printed
  }

  /** Runs Python and returns its standard output. Throws if it fails. */
  async run(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await waitForCommandExit(this.start(...args))
    if (code !== 0) throw new Error(`Python ended with ${code}: ${stderr}`)
    return stdout
  }
}
