import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { crc32 } from 'node:zlib'
import { signReceipts } from '@askee/compute-protocol/documents'
import { type SignedManifest, signManifest } from '@askee/compute-protocol/manifest'
import {
  type Digest,
  digestOf,
  type Fuel,
  type LeaseId,
  silentLogger,
  systemClock,
  systemTimers,
} from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { createIdentity, type Identity } from '@askee/keys'
import type { CampaignEvidence, TaskEvidence } from '@askee/requester'
import { chooseExecutor, type Executor, type TaskResult } from '@askee/sandbox'
import { encodeProgramInput, prepareTask } from '@askee/wasi'
import { instrument } from '@askee/wasm'
import { writeJobProgram } from '../../../test/fixtures/job-program.ts'
import { inMemory } from '../src/bytes.ts'
import { type Line, type SecondHeader, signedBytesOf } from '../src/format/schema.ts'
import { type RecordedJob, type RecordOptions, writeRecord } from '../src/index.ts'
import { listZipEntries } from '../src/zip/reader.ts'
import { ZipWriter } from '../src/zip/writer.ts'

const random = seededRandom(108)
export const RESEARCHER = createIdentity(random)
export const VOLUNTEERS = [createIdentity(random), createIdentity(random)]
export const OUTSIDER = createIdentity(random)
export const PORTS = { clock: systemClock, timers: systemTimers, logger: silentLogger }
export const LIMITS = {
  fuel: 10_000_000n as Fuel,
  memoryBytes: 2 ** 24,
  outputBytes: 2 ** 21,
  wallTime: 60_000,
}

type Labels = Parameters<typeof writeRecord>[1]['campaigns'][number]['job']
export type Files = Map<string, Buffer>

export interface Task {
  readonly name: string
  readonly input: Uint8Array
  readonly result: TaskResult
}

/** What a requester has stored of a job. */
export interface Job {
  readonly module: Uint8Array
  readonly tasks: readonly Task[]
  readonly signed: SignedManifest
  readonly receipts: readonly Uint8Array[]
}

export function inputOf(word: string, data = `the data of ${word}\n`): Uint8Array {
  const files = [{ path: 'folder/data.txt', bytes: Buffer.from(data), modified: 1e12 }]
  const seed = new Uint8Array(8)
  return encodeProgramInput({ args: ['job', word], stdin: Buffer.from(word), files, seed, date: 2e12 })
}

export function signJob(module: Uint8Array, inputs: readonly Digest[], resources = LIMITS): SignedManifest {
  return signManifest(RESEARCHER, {
    v: 1,
    requester: RESEARCHER.id,
    purpose: 'tests',
    kind: 'scientific-compute',
    module: digestOf(module),
    inputs: digestOf(Buffer.from(inputs.join(''), 'hex')),
    count: inputs.length,
    resources,
    f: 1,
    created: 0,
    deadline: 1000,
    minReputation: 0,
    nonce: new Uint8Array(16),
  })
}

/** Each volunteer's receipts for these tasks. */
export function signBatches(
  { id, manifest }: SignedManifest,
  claims: readonly ({ task: number; input: Digest } & NonNullable<TaskEvidence['result']>)[],
): Uint8Array[] {
  const receipts = claims.map((claim) => ({
    ...claim,
    lease: '0'.repeat(32) as LeaseId,
    nonce: new Uint8Array(32),
  }))
  const batch = { v: 1, campaign: id, consent: '0'.repeat(32), module: manifest.module, receipts } as const
  return VOLUNTEERS.map((volunteer) => signReceipts(volunteer, { ...batch, node: volunteer.id }))
}

/** A folder, a sandbox, and the program of {@link writeJobProgram}. */
export class Bench {
  readonly folder = mkdtempSync(join(tmpdir(), 'askee-record-'))
  readonly executor: Executor = chooseExecutor(PORTS, { policy: 'portable', priority: 'normal' })
  #count = 0

  async compile(exitCode = 3): Promise<Uint8Array> {
    const path = join(this.folder, 'job.wasm')
    await writeJobProgram(path, exitCode)
    return (await prepareTask(readFileSync(path), { input: 'described', memoryBytes: LIMITS.memoryBytes }))
      .module
  }

  async execute(module: Uint8Array, input: Uint8Array, limits = LIMITS): Promise<TaskResult> {
    await this.executor.start()
    const { bytes } = instrument(module, { maxMemoryBytes: limits.memoryBytes })
    const outcome = await (await this.executor.execute({ module: bytes, input, limits, series: 'job' }))
      .outcome
    if (outcome.kind !== 'completed') throw new Error(JSON.stringify(outcome))
    return outcome.result
  }

  /** Runs one task for each word, which is also its name. */
  async run(words: readonly string[]): Promise<Job> {
    const module = await this.compile()
    const tasks = await Array.fromAsync(words, async (name) => {
      const input = inputOf(name)
      return { name, input, result: await this.execute(module, input) }
    })
    const claims = tasks.map(({ input, result }, task) => ({
      task,
      input: digestOf(input),
      ...result,
      output: digestOf(result.output),
    }))
    const signed = signJob(
      module,
      claims.map(({ input }) => input),
    )
    return { module, tasks, signed, receipts: signBatches(signed, claims) }
  }

  /** Writes files as an archive, without any check of their paths. */
  async pack(files: Iterable<[string, Buffer]>): Promise<string> {
    const zip = new ZipWriter(new Date(0))
    const chunks: Uint8Array[] = []
    for (const [path, bytes] of files)
      chunks.push(...(await Array.fromAsync(zip.entry(path, bytes.byteLength, crc32(bytes), [bytes]))))
    return this.save(Buffer.concat([...chunks, ...zip.end()]))
  }

  save(bytes: Uint8Array): string {
    const path = join(this.folder, `${this.#count++}.zip`)
    writeFileSync(path, bytes)
    return path
  }

  unpackTo(name: string, files: Files): string {
    for (const [path, bytes] of files) {
      mkdirSync(dirname(join(this.folder, name, path)), { recursive: true })
      writeFileSync(join(this.folder, name, path), bytes)
    }
    return join(this.folder, name)
  }

  async stop(): Promise<void> {
    await this.executor.stop()
    rmSync(this.folder, { recursive: true, force: true })
  }
}

interface JobSettings {
  title?: string
  thanked?: string | null
  labels?: Labels
  /** Null for a task that was replaced. */
  names?: (string | null)[]
  decidedBy?: TaskEvidence['decidedBy']
  assurance?: CampaignEvidence['assurance']
}

/** Writes a job's record with the product's writer, whether or not the job's parts fit together. */
export async function recordOf(job: Job, options: RecordOptions & JobSettings = {}): Promise<Files> {
  return unpack(await writeRecord(...storeJob(job, options), options))
}

/** Returns the writer's first two arguments. */
export function storeJob(
  { module, tasks, signed, receipts }: Job,
  {
    title = 'a job',
    thanked = null,
    labels,
    names,
    decidedBy = 'volunteers',
    assurance = 'audited',
  }: JobSettings = {},
): [Parameters<typeof writeRecord>[0], RecordedJob] {
  const blocks = new Map(
    tasks.flatMap(({ input, result }) => [input, result.output]).map((bytes) => [digestOf(bytes), bytes]),
  )
  blocks.set(signed.manifest.module, module)
  blocks.set(signed.manifest.inputs, Buffer.from(tasks.map(({ input }) => digestOf(input)).join(''), 'hex'))
  const evidence: CampaignEvidence = {
    manifest: signed.bytes,
    assurance,
    loweredF: undefined,
    task(index) {
      const { result } = tasks[index] as Task
      return {
        result: { ...result, output: digestOf(result.output) },
        decidedBy,
        cpuTimeMs: 5,
        failure: null,
      }
    },
    receipts: () => receipts,
    open: async (digest) => inMemory(blocks.get(digest) as Uint8Array),
    openImage: async () => undefined,
  }
  const requester = {
    evidence: () => evidence,
    taskNames: () => names ?? tasks.map(({ name }) => name),
    attributions: { of: () => ({ name: thanked, mayShowId: true }), setName: () => 0 },
  }
  const components = { ...PORTS, requester, identity: RESEARCHER, version: '1.0.0', home: '/home/ada' }
  return [components, { id: signed.id, title, campaigns: [{ id: signed.id, job: labels }] }]
}

export async function unpack(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<Files> {
  const archive = Buffer.concat(await Array.fromAsync(chunks))
  const entries = await Array.fromAsync(listZipEntries(inMemory(archive)))
  return new Map(entries.map(({ path, offset, size }) => [path, archive.subarray(offset, offset + size)]))
}

export const INDEX = 'index/0001.jsonl'

export function linesOf(files: Files): Line[] {
  return String(files.get(INDEX))
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
}

export function withLines(files: Files, lines: readonly unknown[]): Files {
  return new Map(files).set(INDEX, Buffer.from(lines.map((line) => `${JSON.stringify(line)}\n`).join('')))
}

/** Recomputes the digests in the header, and signs it if there is a signer. */
export function reseal(
  files: Files,
  signer?: Identity,
  change: Partial<Record<keyof SecondHeader, unknown>> = {},
): Files {
  const digest = (path: string): Digest => digestOf(files.get(path) as Buffer)
  const header = Buffer.from(
    JSON.stringify({
      ...JSON.parse(String(files.get('record.json'))),
      index: [digest(INDEX)],
      generated: {
        table: digest('results.csv'),
        values: files.has('values.jsonl') ? digest('values.jsonl') : undefined,
        page: digest('ro-crate-preview.html'),
        metadata: digest('ro-crate-metadata.json'),
      },
      ...(signer && { signer: signer.id }),
      ...change,
    }),
  )
  const sealed = new Map(files).set('record.json', header)
  return signer ? sealed.set('record.sig', Buffer.from(signer.sign(signedBytesOf(header)))) : sealed
}
