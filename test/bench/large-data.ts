/** NET-8: how much one large result, input or checkpoint raises each agent's peak memory. */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { benchmarkSize } from '@askee/core/testing'
import { MIB } from '@askee/core/units'
import { askee } from '../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../fixtures/modules.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'
import { parseReceivedBytes, SOCKET_STATISTICS_COMMAND } from './tcp-bytes.ts'
import { measureCampaign, measureMemoryOfReadingFiles, readResidentMiB } from './volunteer.ts'

const RESULT_MIB = benchmarkSize(1024, 33)
const INPUT_MIB = benchmarkSize(256, 33)
const CHECKPOINT_MIB = benchmarkSize(256, 17)
/** A stopped task is saved only if it has computed for a while, in milliseconds. */
const MIN_CPU_TIME = 1000
const MB_PER_MIB = MIB / 1e6
const STORAGE = ['--storage-gb', '8']

interface Testbed {
  readonly directory: string
  readonly modules: CompiledTestModules
  readonly requester: RunningAgent
  readonly worker: RunningAgent
  /** The options that send a job to the requester. */
  readonly options: readonly string[]
  startWorker(name: string): Promise<RunningAgent>
  /** Starts to measure these agents. */
  watch(agents: { readonly requester?: RunningAgent; readonly volunteer?: RunningAgent }): void
}

/** From the sandbox to the researcher's folder and archive. */
export function measureLargeResult(log: ProgressLogger): Promise<BenchmarkResult[]> {
  return measureRise(
    log,
    'a result',
    RESULT_MIB,
    async ({ directory, modules, requester, worker, options, watch }) => {
      const run = async (mib: number): Promise<void> => {
        const folder = join(directory, `results-${mib}`)
        const inputs = [modules.file('input', new Uint8Array(mib))]
        const args = ['submit', modules.path('huge-result'), ...options, '--output-kb', String(mib * 1024)]
        const { spent } = await measureCampaign({ requester, worker }, inputs, folder, args)
        expectMiB(mib, statSync(join(folder, '0.out')).size)
        log(`  CPU time for ${mib} MiB: ${spent}`)
      }
      await run(1)
      watch({ requester, volunteer: worker })
      await run(RESULT_MIB)
      for (const { id } of await requester.client.campaigns())
        for await (const _ of await requester.client.resultsArchive(id));
    },
  )
}

/** From `askee run` to the sandbox. */
export function measureLargeInput(log: ProgressLogger): Promise<BenchmarkResult[]> {
  return measureRise(
    log,
    'an input',
    INPUT_MIB,
    async ({ directory, modules, requester, worker, options, watch }) => {
      const run = async (mib: number): Promise<void> => {
        const folder = join(directory, `results-${mib}`)
        const input = modules.file('input', randomBytes(mib * MIB))
        const { code, stderr } = await askee([
          'run',
          modules.path('size'),
          ...options,
          '--output-dir',
          folder,
          '--each',
          input,
        ])
        if (code !== 0) throw new Error(stderr)
        expectMiB(mib, readFileSync(join(folder, 'input.out')).readUInt32LE())
      }
      await run(1)
      watch({ requester, volunteer: worker })
      await run(INPUT_MIB)
    },
  )
}

/** From a volunteer that stops, through the requester, to the sandbox of a new volunteer. */
export function measureLargeCheckpoint(log: ProgressLogger): Promise<BenchmarkResult[]> {
  return measureRise(
    log,
    'a checkpoint',
    CHECKPOINT_MIB,
    async ({ modules, requester, worker, options, startWorker, watch }) => {
      const input = modules.file('input', new Uint8Array(CHECKPOINT_MIB))
      const limits = ['--memory-mb', '512', '--fuel', '1000000000000000']
      const { code, stderr } = await askee([
        'submit',
        modules.path('huge-state'),
        ...options,
        ...limits,
        '--input',
        input,
      ])
      if (code !== 0) throw new Error(stderr)
      const [campaign] = await requester.client.campaigns()
      const progress = async () => (await requester.client.overview(campaign?.id ?? '')).tasks[0]?.progress
      const untilPast = (start: bigint): Promise<void> =>
        waitForCondition('the task advances', async () => {
          const { fuel = 0, cpuTimeMs = 0 } = (await progress()) ?? {}
          return BigInt(fuel) > start && cpuTimeMs > MIN_CPU_TIME
        })
      await untilPast(0n)
      watch({ requester })
      await worker.stop()
      const saved = (await progress())?.checkpoint
      if (saved === undefined) throw new Error('the checkpoint was not handed over')
      const next = await startWorker('next')
      watch({ volunteer: next })
      await untilPast(BigInt(saved.fuel))
      const [command, ...args] = SOCKET_STATISTICS_COMMAND
      const received = parseReceivedBytes(execFileSync(command, args, { encoding: 'utf8' }), next.pid)
      if (received < CHECKPOINT_MIB * MIB)
        throw new Error(`expected a checkpoint, received ${received} bytes`)
    },
  )
}

async function measureRise(
  log: ProgressLogger,
  kind: string,
  mib: number,
  scenario: (testbed: Testbed) => Promise<void>,
): Promise<BenchmarkResult[]> {
  log(`NET-8: ${kind} of ${mib} MiB …`)
  const modules = await compileModules(['huge-result', 'huge-state', 'size'])
  const mesh = new AgentMeshFixture()
  const { directory } = mesh
  try {
    const requester = await mesh.start('requester', [], STORAGE)
    const startWorker = async (name: string): Promise<RunningAgent> => {
      const worker = await mesh.start(name, requester.addresses, STORAGE)
      await grantTestConsent(worker, requester, {
        ramMbMax: 4096,
        storageGbMax: 1.5,
        bandwidthMbpsMax: 10_000,
      })
      return worker
    }
    const watched: { name: string; agent: RunningAgent; before: number }[] = []
    const watch: Testbed['watch'] = (agents) => {
      for (const [name, agent] of Object.entries(agents)) {
        // Resets the process's peak memory.
        writeFileSync(`/proc/${agent.pid}/clear_refs`, '5')
        watched.push({ name, agent, before: readResidentMiB(agent, 'VmRSS') })
      }
    }
    const options = ['--data', join(directory, 'requester'), '--purpose', TEST_CONSENT_PURPOSE, '--f', '0']
    await scenario({
      directory,
      modules,
      requester,
      worker: await startWorker('worker'),
      options,
      startWorker,
      watch,
    })
    const file = modules.file('control', new Uint8Array())
    truncateSync(file, mib * MIB)
    const control =
      (await measureMemoryOfReadingFiles(directory, [file])) -
      (await measureMemoryOfReadingFiles(directory, []))
    return watched.map(({ name, agent, before }) => ({
      id: 'NET-8',
      what: `rise of the ${name}'s memory with ${kind} of ${mib} MiB`,
      value: (readResidentMiB(agent, 'VmHWM') - before) * MB_PER_MIB,
      unit: 'MB',
      least: 200,
      aim: 200,
      better: 'lower',
      references: [],
      control: { what: 'a Node process that reads a file of that size', value: control * MB_PER_MIB },
    }))
  } finally {
    await mesh.stop()
    modules.remove()
  }
}

function expectMiB(mib: number, bytes: number): void {
  if (bytes !== mib * MIB) throw new Error(`expected ${mib} MiB, received ${bytes} bytes`)
}
