/** `npx node test/bench/large-released.ts`: the CPU time of tasks with 50 MB in and 10 MB out, side by side with 0.4.0. */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { promisify } from 'node:util'
import { raiseNestedSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'
import { ASKEE_BIN_PATH, waitForCommandExit } from '../fixtures/askee.ts'
import { assertOutputs, buildFifths, writeInputs } from '../fixtures/fifths.ts'
import { AgentMeshFixture } from '../fixtures/mesh.ts'
import { buildReleasedVersion, RECENT_RELEASES, shareNativeSandbox } from '../fixtures/released.ts'
import { CpuTimeMeter } from './cpu-time.ts'
import { startAskee } from './peers-systems.ts'

const TASKS = 10
const INPUT_BYTES = 50_000_000
const ROUNDS = 3

/** Returns the milliseconds of CPU time that the command, both agents and the sandboxes take for each task. */
async function measureCost(main: string): Promise<number> {
  const mesh = new AgentMeshFixture()
  try {
    assert(buildFifths(mesh.directory), 'clang and wasi-libc are missing')
    const askee = await startAskee(mesh, 'python3', main)
    writeInputs(mesh.directory, 1, TASKS, INPUT_BYTES)
    const [program = '', ...args] = askee.command({ first: 1, count: TASKS, hasInputs: true })
    using meter = new CpuTimeMeter(askee.daemons)
    const { code, stderr } = await waitForCommandExit(spawn(program, args, { cwd: mesh.directory }))
    const cost = meter.read() / TASKS
    assert.equal(code, 0, stderr)
    assertOutputs(mesh.directory, TASKS, true)
    return cost
  } finally {
    await mesh.stop()
  }
}

/** Measures in a process of its own, because the meter counts all commands of its process. */
async function measureInChild(main: string): Promise<number> {
  return Number((await promisify(execFile)(process.execPath, [import.meta.filename, main])).stdout)
}

async function compare(): Promise<void> {
  const released = buildReleasedVersion(RECENT_RELEASES['0.4.0'])
  shareNativeSandbox(released)
  const stopRaising = raiseNestedSandboxPriority()
  try {
    for (let round = 0; round < ROUNDS; round++) {
      const [cost, before] = await Promise.all([
        measureInChild(ASKEE_BIN_PATH),
        measureInChild(released.main),
      ])
      process.stdout.write(
        `${cost.toFixed(0)} ms, ${before.toFixed(0)} ms with 0.4.0: ${(cost / before).toFixed(2)} times\n`,
      )
    }
  } finally {
    stopRaising()
  }
}

const [command] = process.argv.slice(2)
if (command === undefined) await compare()
else process.stdout.write(`${await measureCost(command)}`)
