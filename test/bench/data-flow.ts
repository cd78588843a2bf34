import { spawn } from 'node:child_process'
import { benchmarkSize } from '@askee/core/testing'
import { raiseNestedSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'
import { waitForCommandExit } from '../fixtures/askee.ts'
import { assertOutputs, buildFifths, writeInputs } from '../fixtures/fifths.ts'
import { AgentMeshFixture, waitForCondition } from '../fixtures/mesh.ts'
import { CpuTimeMeter, readPeakMb } from './cpu-time.ts'
import { type BenchmarkResult, formatFigure, type ProgressLogger } from './measure.ts'
import { startAskee } from './peers-systems.ts'

const INPUT_BYTES = benchmarkSize(50_000_000, 1_000_000)
const INPUTS = benchmarkSize(3, 1)
const FACTOR = 10

/** Times in seconds. */
interface Flow {
  readonly firstStart: number
  readonly wall: number
  readonly cpu: number
  /** The sum of the peaks of the command and both agents. */
  readonly peakMb: number
}

/** CMP-21: how soon a job with large inputs starts, and how its costs grow with ten times as many. */
export async function measureDataFlow(log: ProgressLogger): Promise<BenchmarkResult[]> {
  const [small, large] = [await runJob(INPUTS, log), await runJob(FACTOR * INPUTS, log)]
  const common = { id: 'CMP-21', better: 'lower', references: [] } as const
  const growth = (what: string, value: number, control: [string, number]): BenchmarkResult => ({
    ...common,
    what: `${what}, with ten times the data`,
    value,
    unit: '×',
    least: 1.25,
    aim: 1,
    control: { what: control[0], value: control[1] },
  })
  const inputMb = (INPUTS * INPUT_BYTES) / 1e6
  return [
    {
      ...common,
      what: `start of the first task, with ${FACTOR * INPUTS} inputs of 50 MB`,
      value: large.firstStart,
      unit: 's',
      least: 3,
      aim: 2,
      control: { what: 'the end of the last', value: large.wall },
    },
    growth('CPU time for each input', large.cpu / small.cpu / FACTOR, ['for all', large.cpu / small.cpu]),
    growth('duration for each input', large.wall / small.wall / FACTOR, ['for all', large.wall / small.wall]),
    growth('peak memory', large.peakMb / small.peakMb, [
      'plus the inputs',
      (large.peakMb + FACTOR * inputMb) / (small.peakMb + inputMb),
    ]),
  ]
}

async function runJob(count: number, log: ProgressLogger): Promise<Flow> {
  const mesh = new AgentMeshFixture()
  const stopRaising = raiseNestedSandboxPriority()
  try {
    if (!buildFifths(mesh.directory)) throw new Error('CMP-21 needs clang and wasi-libc')
    writeInputs(mesh.directory, 0, count, INPUT_BYTES)
    const { command, daemons, machine } = await startAskee(mesh, '')
    const [file = '', ...args] = command({ first: 0, count, hasInputs: true })
    using meter = new CpuTimeMeter(daemons)
    const started = performance.now()
    const seconds = (): number => (performance.now() - started) / 1000
    const child = spawn(file, args, { cwd: mesh.directory, stdio: ['ignore', 'pipe', 'pipe'] })
    const ended = waitForCommandExit(child)
    let commandMb = 0
    using _sampling = setInterval(() => {
      commandMb = Math.max(commandMb, readPeakMb(child.pid ?? 0))
    }, 200)
    await waitForCondition('the first task has started', async () => {
      const { completed, leases } = (await machine.status()).worker
      return child.exitCode !== null || completed > 0 || leases.some(({ state }) => state === 'running')
    })
    const firstStart = seconds()
    const { code, stderr } = await ended
    if (code !== 0) throw new Error(stderr)
    const [wall, cpu, peaks] = [seconds(), meter.read() / 1000, [commandMb, ...daemons.map(readPeakMb)]]
    assertOutputs(mesh.directory, count)
    log(
      `CMP-21: ${count} inputs: first task after ${formatFigure(firstStart)} s, end after ${formatFigure(wall)} s, ${formatFigure(cpu)} s of CPU time; peaks of command, requester and volunteer: ${peaks.map(formatFigure).join(', ')} MB`,
    )
    return { firstStart, wall, cpu, peakMb: peaks.reduce((sum, one) => sum + one) }
  } finally {
    stopRaising()
    await mesh.stop()
  }
}
