import { execFileSync, spawn } from 'node:child_process'
import { cpSync, mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect } from 'vitest'
import { TEMPLATE_BUILD_COMMANDS } from '../../packages/jobs/src/index.ts'
import { compileNativeAndWasi } from '../../packages/wasi/test/programs/compile.ts'
import { type FinishedCommand, waitForCommandExit } from './askee.ts'
import { AgentMeshFixture, grantTestConsent, TEST_CONSENT_PURPOSE, waitForCondition } from './mesh.ts'

export const REPOSITORY_ROOT_PATH = fileURLToPath(new URL('../../', import.meta.url))
export const PYTHON_PACKAGE_PATH = join(REPOSITORY_ROOT_PATH, 'packages/python')

/** Returns why the Python tests cannot run here, or null. */
export function pythonTestSkipReason(): string | null {
  try {
    execFileSync('python3', ['-c', 'import sys, venv, ensurepip; assert sys.version_info >= (3, 9)'], {
      stdio: 'pipe',
    })
  } catch {
    return 'no python3 of version 3.9 or newer with venv'
  }
  return compileNativeAndWasi('words.c') === undefined ? 'no clang for wasm32-wasi' : null
}

/**
 * A researcher's setup: a Python environment with only the `askee` package, a task in C, an agent, and three consenting
 * volunteers.
 */
export class PythonProjectFixture {
  readonly #mesh = new AgentMeshFixture()

  at(name: string): string {
    return join(this.#mesh.directory, name)
  }

  /**
   * Installs the package and starts the agents. `by` is `pip` for a real installation, or `copy` for a much faster one.
   */
  async start(by: 'pip' | 'copy' = 'copy'): Promise<void> {
    const at = (name: string): string => this.at(name)
    if (by === 'pip') {
      execFileSync('python3', ['-m', 'venv', at('venv')])
      // Build from a copy, because building leaves files next to the sources.
      cpSync(PYTHON_PACKAGE_PATH, at('packages/python'), { recursive: true })
      const install = ['install', '--quiet', './packages/python']
      execFileSync(at('venv/bin/pip'), install, { cwd: at('.'), stdio: ['ignore', 'ignore', 'pipe'] })
    } else {
      execFileSync('python3', ['-m', 'venv', '--without-pip', at('venv')])
      const where = ['-c', 'import site; print(site.getsitepackages()[0])']
      const packages = execFileSync(at('venv/bin/python'), where, { encoding: 'utf8' }).trim()
      cpSync(join(PYTHON_PACKAGE_PATH, 'src/askee'), join(packages, 'askee'), { recursive: true })
    }
    cpSync(join(REPOSITORY_ROOT_PATH, 'apps/cli/templates/c'), at('my-task'), { recursive: true })
    cpSync(join(REPOSITORY_ROOT_PATH, 'apps/cli/templates/numbers.txt'), at('my-task/numbers.txt'))
    execFileSync('sh', ['-c', TEMPLATE_BUILD_COMMANDS.c], { cwd: at('my-task') })

    const requester = await this.#mesh.start('requester')
    mkdirSync(at('home'))
    symlinkSync(at('requester'), at('home/askee'))
    const names = ['a', 'b', 'c']
    const volunteers = await Promise.all(names.map((name) => this.#mesh.start(name, requester.addresses)))
    for (const volunteer of volunteers) await grantTestConsent(volunteer, requester)
    await waitForCondition(
      'peers',
      async () => (await requester.client.status()).peers.length >= names.length,
    )
    await requester.client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] })
  }

  /** Runs Python code in the virtual environment. The working directory is the one that contains the task's folder. */
  async python(code: string): Promise<FinishedCommand> {
    const env = { PATH: process.env.PATH, XDG_DATA_HOME: this.at('home') }
    const run = await waitForCommandExit(
      spawn(this.at('venv/bin/python'), ['-c', code], { cwd: this.at('.'), env }),
    )
    expect(run, run.stderr).toMatchObject({ code: 0 })
    return run
  }

  stop(): Promise<void> {
    return this.#mesh.stop()
  }
}
