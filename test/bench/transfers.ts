import { execFile } from 'node:child_process'
import { createCipheriv, randomBytes } from 'node:crypto'
import { closeSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { CampaignSubmission } from '@askee/client'
import { benchmarkSize } from '@askee/core/testing'
import { assembleSharedData } from '@askee/sandbox'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
} from '../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../fixtures/modules.ts'
import { readProcessCpuTime } from './cpu-time.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'
import { parseReceivedBytes, SOCKET_STATISTICS_COMMAND } from './tcp-bytes.ts'
import { measureMemoryOfReadingFiles, readResidentMiB } from './volunteer.ts'

const run = promisify(execFile)
const MIB = 1024 * 1024
/** Size of each input and each result. */
const FILE_MIB = benchmarkSize(16, 1)
/** Number of tasks that read the shared data. */
const TASKS = benchmarkSize(20, 2)
/** The most memory that an agent may use under requirement CMP-10, in MB. */
const MAX_MEMORY = 500
const WARM_UP_BYTES = benchmarkSize(50e6, 1e6)
const BARE_STREAM = fileURLToPath(new URL('../../packages/network/bench/bare-stream.ts', import.meta.url))

interface Transfer {
  /** Transfer rate, timed from submission until the last result is accepted. */
  readonly megabytesPerSecond: number
  /** Bytes of TCP payload that the volunteer received. */
  readonly received: number
}

/** A researcher's agent and a volunteer's, as separate processes on loopback. */
class Pair {
  readonly requester: RunningAgent
  readonly worker: RunningAgent
  readonly #modules: CompiledTestModules
  readonly #log: ProgressLogger

  constructor(
    requester: RunningAgent,
    worker: RunningAgent,
    modules: CompiledTestModules,
    log: ProgressLogger,
  ) {
    this.requester = requester
    this.worker = worker
    this.#modules = modules
    this.#log = log
  }

  /** Measures a campaign with one shared file. Each task reads eight bytes of it, at a different offset. */
  async shared(what: string, path: string, size: number): Promise<Transfer> {
    const data = assembleSharedData(size, [{ offset: 0, path, size }])
    const shared = await this.requester.client.putShared(data)
    const offsets = Array.from({ length: TASKS }, (_, i) => Math.floor(((size - 8) * (TASKS - i)) / TASKS))
    const inputs = offsets.map((offset) => inline(offset % 2 ** 32, Math.floor(offset / 2 ** 32)))
    return this.#campaign(what, size, 'shared-word', { shared, inputs }, async (index, output) =>
      Buffer.from(await data.read(offsets[index] as number, 8)).equals(Buffer.from(output ?? '', 'base64')),
    )
  }

  /** Measures a campaign with `count` inputs, each made of a unique eight-byte prefix and `content`. */
  async inputs(what: string, count: number, content: Uint8Array): Promise<Transfer> {
    const inputs: string[] = []
    for (let i = 0; i < count; i++)
      inputs.push(await this.requester.client.putBlock(Buffer.concat([randomBytes(8), content])))
    return this.#campaign(what, count * content.byteLength, 'size', { inputs })
  }

  results(what: string, count: number): Promise<Transfer> {
    const inputs = Array.from({ length: count }, () => inline(FILE_MIB, randomBytes(4).readUInt32LE()))
    return this.#campaign(what, count * FILE_MIB * MIB, 'sized-result', { inputs })
  }

  async #campaign(
    what: string,
    bytes: number,
    moduleName: string,
    request: Pick<CampaignSubmission, 'inputs' | 'shared'>,
    isRight = async (_index: number, _output: string | null): Promise<boolean> => true,
  ): Promise<Transfer> {
    const { requester, worker } = this
    const { client } = requester
    const { module } = await client.prepareProgram(readFileSync(this.#modules.path(moduleName)), 2 * MIB)
    const cpuTimes = (): number[] => [requester, worker].map(({ pid }) => readProcessCpuTime(pid).own)
    const [cpuBefore, receivedBefore, started] = [cpuTimes(), await receivedBy(worker), performance.now()]
    const { id } = await client.submit({
      ...request,
      module,
      purpose: TEST_CONSENT_PURPOSE,
      kind: 'scientific-compute',
      resources: {
        fuel: '100000000000',
        memoryBytes: 2 * MIB,
        outputBytes: FILE_MIB * MIB,
        wallTimeMs: 60_000,
      },
      f: 0,
      deadlineMs: 1_800_000,
      minReputation: 0,
    })
    let right = 0
    for await (const result of client.results(id)) {
      if (result.type === 'accepted' && result.trap === null && (await isRight(result.index, result.output)))
        right++
    }
    const megabytesPerSecond = bytes / 1000 / (performance.now() - started)
    if (right !== request.inputs.length)
      throw new Error(`${what}: ${right} of ${request.inputs.length} results are right`)
    const received = (await receivedBy(worker)) - receivedBefore
    const [ofRequester, ofWorker] = cpuTimes().map((time, i) =>
      ((time - (cpuBefore[i] as number)) / (bytes / MIB)).toFixed(1),
    )
    const peaks = [requester, worker].map((agent) => readResidentMiB(agent, 'VmHWM').toFixed(0)).join(' and ')
    this.#log(
      `  ${what}: ${megabytesPerSecond.toFixed(0)} MB/s; the volunteer received ${(received / 1e6).toFixed(1)} MB; CPU ms per MiB: requester ${ofRequester}, volunteer ${ofWorker}; peak memory so far ${peaks} MB`,
    )
    return { megabytesPerSecond, received }
  }
}

/**
 * M-21: the bytes that reach a volunteer, the transfer rates and the memory of both agents.
 * @param megabytes the amount sent in each of three tests: as shared data, as inputs and as results. Shared data is also tested
 * with ten times as much.
 */
export async function measureTransfers(log: ProgressLogger, megabytes: number): Promise<BenchmarkResult[]> {
  const modules = await compileModules(['shared-word', 'size', 'sized-result'])
  const mesh = new AgentMeshFixture()
  const size = Math.round(megabytes * 1e6)
  const count = Math.ceil(size / (FILE_MIB * MIB))
  const storageGbMax = Math.ceil((15 * size) / 1e9) + 1
  try {
    const storage = ['--storage-gb', String(storageGbMax)]
    const requester = await mesh.start('requester', [], storage)
    const worker = await mesh.start('worker', requester.addresses, [...storage, '--slots', '2'])
    const consent = await grantTestConsent(worker, requester, { storageGbMax, bandwidthMbpsMax: 100_000 })
    const pair = new Pair(requester, worker, modules, log)
    const file = (name: string, bytes: number): string => writeRandom(join(mesh.directory, name), bytes)
    log(`M-21: ${megabytes} MB between two agents …`)
    await pair.shared('warm-up', file('warm-up', WARM_UP_BYTES), WARM_UP_BYTES)
    const reference = file('reference', size)
    const shared = await pair.shared('shared data', reference, size)
    const again = await pair.shared('the same in a second campaign', reference, size)
    const tenfold = await pair.shared('ten times as much', file('tenfold', 10 * size), 10 * size)
    const peaks = [requester, worker].map((agent) => readResidentMiB(agent, 'VmHWM'))
    const content = randomBytes(FILE_MIB * MIB - 8)
    const inputs = await pair.inputs(`inputs of ${FILE_MIB} MiB`, count, content)
    const results = await pair.results(`results of ${FILE_MIB} MiB`, count)
    log('M-21: references and controls …')
    await worker.client.revoke(consent, 'the control needs less bandwidth')
    await grantTestConsent(worker, requester, { bandwidthMbpsMax: 200 })
    const control = await pair.inputs('two copies at 200 Mbit/s', 2, content)
    const references = [
      {
        what: 'a bare libp2p stream',
        value: Number((await run(process.execPath, [BARE_STREAM, String(size)])).stdout),
      },
      { what: 'rsync --fsync on one disk', value: await rsyncRate(reference, size) },
    ]
    const held = await measureMemoryOfReadingFiles(
      mesh.directory,
      Array(benchmarkSize(Math.ceil((1.2e6 * MAX_MEMORY) / size), 1)).fill('reference'),
    )
    const ratio = (what: string, value: number): BenchmarkResult => ({
      ...{ id: 'M-21', what, value, unit: '', least: 1.1, aim: 1.02, better: 'lower', references: [] },
      control: { what: 'a copy in each of two inputs', value: control.received / content.byteLength },
    })
    const rate = (what: string, { megabytesPerSecond: value }: Transfer): BenchmarkResult => ({
      ...{ id: 'M-21', what, value, unit: 'MB/s', least: 60, aim: 150, better: 'higher', references },
      control: { what: 'a consent of 200 Mbit/s', value: control.megabytesPerSecond },
    })
    const peak = (agent: string, value = 0): BenchmarkResult => ({
      id: 'M-21',
      what: `peak memory of the ${agent}'s agent, ${10 * megabytes} MB shared`,
      ...{ value, unit: 'MB', least: MAX_MEMORY, aim: MAX_MEMORY / 2, better: 'lower', references: [] },
      control: { what: 'a Node process that holds 600 MB of it', value: held },
    })
    return [
      ratio(
        `bytes received ÷ ${megabytes} MB shared, two campaigns`,
        (shared.received + again.received) / size,
      ),
      ratio(`bytes received ÷ ${10 * megabytes} MB shared`, tenfold.received / (10 * size)),
      rate(`shared data, ${megabytes} MB`, shared),
      rate(`shared data, ${10 * megabytes} MB`, tenfold),
      rate(`${count} inputs of ${FILE_MIB} MiB`, inputs),
      rate(`${count} results of ${FILE_MIB} MiB`, results),
      peak('requester', peaks[0]),
      peak('volunteer', peaks[1]),
    ]
  } finally {
    await mesh.stop()
    modules.remove()
  }
}

function inline(...words: number[]): { base64: string } {
  return { base64: Buffer.from(Uint32Array.from(words).buffer).toString('base64') }
}

function writeRandom(path: string, bytes: number): string {
  const stream = createCipheriv('aes-128-ctr', randomBytes(16), randomBytes(16))
  const zeros = new Uint8Array(MIB)
  const file = openSync(path, 'w')
  for (let left = bytes; left > 0; left -= MIB) writeSync(file, stream.update(zeros.subarray(0, left)))
  closeSync(file)
  return path
}

async function receivedBy({ pid }: RunningAgent): Promise<number> {
  const [command, ...options] = SOCKET_STATISTICS_COMMAND
  return parseReceivedBytes((await run(command, options)).stdout, pid)
}

/** Returns the rate at which rsync copies the file, in MB/s, or null if rsync is not installed. */
async function rsyncRate(path: string, bytes: number): Promise<number | null> {
  const started = performance.now()
  try {
    await run('rsync', ['--fsync', path, `${path}.copy`])
    return bytes / 1000 / (performance.now() - started)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  } finally {
    rmSync(`${path}.copy`, { force: true })
  }
}
