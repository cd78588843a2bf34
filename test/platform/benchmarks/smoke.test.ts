import { spawn } from 'node:child_process'
import { describe, expect, it, onTestFinished } from 'vitest'
import { locateNativeBinaries } from '../../../packages/sandbox/src/index.ts'
import { raiseSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import { waitForCommandExit } from '../../fixtures/askee.ts'
import { compileModules } from '../../fixtures/modules.ts'

/** The benchmarks take six minutes beside other tests, and have taken fifteen on a busy machine. */
const TIMEOUT_MS = 1_800_000
/** The benchmarks that neither `npm run bench` nor another test runs, with their smallest arguments. */
const STANDALONE = [
  'packages/audit/bench/turns.ts 1000',
  'packages/keys/bench/main.ts',
  '--expose-gc packages/keys/bench/session-memory.ts',
  'packages/network/bench/requests.ts',
  'packages/sandbox/bench/sandboxed-v8.ts --rounds 1',
  'packages/store/bench/blocks.ts',
  'packages/store/bench/commits.ts 0.1',
  'packages/store/bench/small-blocks.ts 100',
]

async function expectSmokeRun(...args: readonly string[]): Promise<void> {
  const child = spawn(process.execPath, args, { env: { ...process.env, ASKEE_CASES: 'smoke' } })
  onTestFinished(() => void child.kill('SIGKILL'))
  // At idle priority, tasks would hardly advance beside other tests.
  for (const root of [process.pid, child.pid]) onTestFinished(raiseSandboxPriority(root))
  const { code, stderr } = await waitForCommandExit(child)
  // The end of the log names the failures, and CI's summary shows only the start of a message.
  expect(code, `${stderr.slice(-200)}\n\n${stderr}`).toBe(0)
}

describe.skipIf(process.platform !== 'linux' || 'missing' in locateNativeBinaries())(
  'at its smallest size',
  { timeout: TIMEOUT_MS },
  () => {
    // Even one Python task needs the runtime, which is slow to download and prepare.
    it('every benchmark of npm run bench except M-23, M-26 and WSM-13 ends without an error', () =>
      expectSmokeRun('test/bench/main.ts', '--skip', 'M-23,M-26,WSM-13'))

    it.each(STANDALONE)('%s ends without an error', (command) => expectSmokeRun(...command.split(' ')))

    it('the comparison of engines ends without an error', async () => {
      const modules = await compileModules(['hello-wasi'])
      onTestFinished(modules.remove)
      await expectSmokeRun('test/bench/program-engines.ts', '--rounds', '1', modules.path('hello-wasi'))
    })
  },
)
