/** Compares the keys, seeds and pickled calls of Python functions with those of the last release. */
import { execFile } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { PYTHON_PACKAGE_PATH } from '../../fixtures/python-folder.ts'
import { buildReleasedVersion, releasedVersionSkipReason } from '../../fixtures/released.ts'
import { installScientificPython } from '../../fixtures/scientific-python.ts'

it.skipIf(releasedVersionSkipReason() !== undefined)(
  'OPS-7 the calls of Python functions have the same keys and seeds as with the last release',
  async () => {
    const cwd = mkdtempSync(join(tmpdir(), 'askee-keys-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    cpSync(join(import.meta.dirname, 'python-keys.py'), join(cwd, 'jobs.py'))
    const bin = installScientificPython()
    const listJobs = async (source: string): Promise<unknown[]> => {
      const env = {
        PYTHONPATH: join(source, 'src'),
        PYTHONPYCACHEPREFIX: join(bin, '../bytecode'),
        // The seed of a call depends on the order of its sets.
        PYTHONHASHSEED: '1',
        ASKEE_CACHE: 'cache',
      }
      const { stdout } = await promisify(execFile)(join(bin, 'python3'), ['jobs.py'], { cwd, env })
      return JSON.parse(`[${stdout.trim().replaceAll('\n', ',')}]`)
    }
    const released = await listJobs(join((await buildReleasedVersion()).main, '../../../../packages/python'))
    expect(released).toContainEqual(expect.objectContaining({ name: 'settings' }))
    expect(await listJobs(PYTHON_PACKAGE_PATH)).toEqual(released)
  },
)
