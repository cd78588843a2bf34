import { execFileSync, spawn } from 'node:child_process'
import { cpSync, mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ended, MAIN } from '../e2e/askee.ts'

export const PACKAGE = fileURLToPath(new URL('../../packages/python', import.meta.url))

/** A clean virtual environment with the `askee` package, whose default agent is the mesh's `requester`. */
export class PythonEnvironment {
  readonly #directory: string

  /** @param packages installed from PyPI */
  constructor(directory: string, packages: readonly string[]) {
    this.#directory = directory
    const at = (name: string): string => join(directory, name)
    // Building leaves files next to the sources.
    cpSync(PACKAGE, at('package'), { recursive: true })
    execFileSync('python3', ['-m', 'venv', at('venv')])
    execFileSync(at('venv/bin/pip'), ['install', '--quiet', '--no-compile', at('package'), ...packages], {
      stdio: 'pipe',
    })
    mkdirSync(at('home'))
    symlinkSync(at('requester'), at('home/askee'))
  }

  /** Starts Python with one BLAS thread. */
  start(...args: readonly string[]) {
    const env = {
      ...process.env,
      PYTHONDONTWRITEBYTECODE: undefined,
      ASKEE_COMMAND: MAIN,
      XDG_DATA_HOME: join(this.#directory, 'home'),
      OPENBLAS_NUM_THREADS: '1',
    }
    return spawn(join(this.#directory, 'venv/bin/python'), args, { cwd: this.#directory, env })
  }

  /** Runs Python and returns its standard output. Throws if it fails. */
  async run(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await ended(this.start(...args))
    if (code !== 0) throw new Error(`Python ended with ${code}: ${stderr}`)
    return stdout
  }
}
