/** Runs users' programs of every release against the current code. See programs/README.md. */

import { execFileSync, spawn } from 'node:child_process'
import { cpSync, globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, delimiter, dirname, extname, join } from 'node:path'
import { toolchainCachePath } from '@askee/toolchain/cache'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ASKEE_BIN_PATH, waitForCommandExit } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'
import { buildReleasedVersion } from '../../fixtures/released.ts'
import { installScientificPython } from '../../fixtures/scientific-python.ts'

const ROOT = join(import.meta.dirname, '../../..')
const CACHE = toolchainCachePath()
const FOLDER = join(import.meta.dirname, 'programs')
const PROGRAMS = globSync('*/*', { cwd: FOLDER }).sort()
const INTERPRETERS: Readonly<Record<string, string>> = {
  '.sh': 'bash',
  '.py': 'python3',
  '.mts': process.execPath,
}

it('OPS-7 the current version has programs', () => {
  const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  expect(PROGRAMS.map(dirname)).toContain(version)
})

describe('programs of each release', () => {
  const mesh = new AgentMeshFixture()
  const at = (...parts: string[]): string => join(mesh.directory, ...parts)
  let env: NodeJS.ProcessEnv

  beforeAll(async () => {
    const isReleased = process.env.ASKEE_RELEASED === '1'
    const main = isReleased ? (await buildReleasedVersion()).main : ASKEE_BIN_PATH
    const checkout = join(main, '../../../..')
    for (const name of ['bin', 'node_modules', 'files']) mkdirSync(at(name))
    writeFileSync(at('bin/askee'), `#!/bin/sh\nexec '${process.execPath}' '${main}' "$@"\n`, { mode: 0o755 })
    symlinkSync(join(checkout, 'apps/cli'), at('node_modules/askee'))
    execFileSync('clang', ['--target=wasm32-wasi', '-o', at('files/task.wasm'), join(FOLDER, 'task.c')])
    const modules = await compileModules(['echo'])
    cpSync(modules.path('echo'), at('files/echo.wasm'))
    modules.remove()
    const python = installScientificPython()
    env = {
      ...process.env,
      PATH: [at('bin'), python, process.env.PATH].join(delimiter),
      PYTHONPATH: join(checkout, 'packages/python/src'),
      // Without bytecode, each start of Python compiles the standard library and scikit-learn.
      PYTHONDONTWRITEBYTECODE: undefined,
      PYTHONPYCACHEPREFIX: join(python, '../bytecode'),
      ASKEE_CACHE: isReleased ? join(CACHE, 'programs-released') : CACHE,
      XDG_DATA_HOME: mesh.directory,
      PURPOSE: TEST_CONSENT_PURPOSE,
      VOLUNTEER: at('volunteer'),
    }

    // With that `XDG_DATA_HOME`, the folder `askee` is the default agent's.
    const requester = await mesh.start('askee', [], [], main)
    const volunteer = await mesh.start('volunteer', requester.addresses, [], main)
    await grantTestConsent(volunteer, requester, { ramMbMax: 4096, storageGbMax: 2 })
    await requester.client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] })
    await waitForCondition('the volunteer is listed', async () =>
      (await requester.client.volunteers({})).volunteers.some(({ state }) => state !== 'offline'),
    )
  })
  afterAll(() => mesh.stop())

  it.concurrent.each(PROGRAMS)('OPS-7 %s works', async (program) => {
    const [cwd, name] = [at('programs', program), basename(program)]
    cpSync(at('files'), cwd, { recursive: true })
    cpSync(join(FOLDER, program), join(cwd, name))
    const interpreter = INTERPRETERS[extname(name)] ?? expect.fail(`${name} is in no known language`)
    const child = spawn(interpreter, [name], { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] })
    const { code, stdout, stderr } = await waitForCommandExit(child)
    expect(code, stdout + stderr).toBe(0)
  })
})
