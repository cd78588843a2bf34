/** A researcher without Python gets a script analyzed by the default runtime, in the local sandbox. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import {
  DEFAULT_RUN_OPTIONS,
  findRuntime,
  type JobContext,
  planJob,
} from '../../../packages/jobs/src/index.ts'

const root = mkdtempSync(join(tmpdir(), 'askee-analysis-'))

beforeAll(async () => {
  // The download needs pip.
  await findRuntime(undefined, { emit: () => {}, root, usesStdio: false })
  vi.stubEnv('PATH', '')
})

afterAll(() => {
  vi.unstubAllEnvs()
  rmSync(root, { recursive: true })
})

/** Plans a job for `s.py`. Returns the paths of the code that is sent, and the warnings. */
async function plan(
  files: Readonly<Record<string, string>>,
): Promise<{ sent: string[]; warnings: string[] }> {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text)
  const warnings: string[] = []
  const context: JobContext = {
    emit: (event) => event.type === 'warning' && warnings.push(event.message),
    root,
    usesStdio: false,
  }
  const job = await planJob('s.py', [], { ...DEFAULT_RUN_OPTIONS, each: ['s.py'] }, context)
  return { sent: job.invocation.common.files.map(({ path }) => path), warnings }
}

it('WSM-8 without a Python, a script is sent with its modules and gets advice', async () => {
  const files = {
    's.py': '"""\nimport unused\n"""\ntype Row = list[int]\nif 0: import broken\nimport helper',
    'helper.py': 'import pickle\nprint(pickle.dumps(3))',
    'broken.py': 'print "old"',
    'unused.py': '',
  }
  expect(await plan(files)).toEqual({
    sent: ['s.py', 'broken.py', 'helper.py'],
    warnings: [expect.stringMatching(/^helper\.py has `print\(pickle\.dumps\(3\)\)`.*Never load/)],
  })
})

it('WSM-11 without a Python, a script that fails in every task is refused', async () => {
  await expect(plan({ 's.py': 'import os\nos.system("ls")' })).rejects.toThrow(/runs `os\.system.*Nothing/)
  await expect(plan({ 's.py': 'import simpy' })).rejects.toThrow(/imports simpy.*no python3 on the PATH/)
})
