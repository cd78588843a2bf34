/**
 * `npx node test/bench/records.ts`: the time and the peak memory of writing and verifying a small record, one of 100,000
 * tasks and one of 2 GB. It fills an encrypted journal and block store directly, and runs each step in a process of its own.
 * The exit code is 1 if a step takes over 200 MB more memory than for the small record.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type CampaignId, type Digest, digestOf, systemRandom } from '@askee/core'
import { MIB } from '@askee/core/units'
import { createBlockStore, JOURNAL_MIGRATIONS, openDatabase } from '@askee/store'
import { collectDuringRecords, tuneGarbageCollection } from '../../apps/cli/src/garbage-collection.ts'
import { saveRecord, verifyRecord, writeRecord } from '../../packages/record/src/index.ts'
import {
  Bench,
  inputOf,
  PORTS,
  RESEARCHER,
  signBatches,
  signJob,
} from '../../packages/record/test/support.ts'
import { openEvidence } from '../../packages/requester/src/campaigns/evidence.ts'
import { createJournal } from '../../packages/requester/src/journal/journal.ts'
import { OutputStore } from '../../packages/requester/src/transfers/outputs.ts'

/** The tasks, and the bytes of each one's input file. Each task has two receipts, and four files in the record. */
const CASES = { small: [10, 20], '100,000 tasks': [100_000, 20], '2 GB': [16, 125e6] } as const
type Case = keyof typeof CASES
const RECEIPTS_PER_BATCH = 32
const MAX_EXTRA_MB = 200

async function openStores(folder: string) {
  const sealing = { key: new Uint8Array(32), random: systemRandom }
  const database = openDatabase(join(folder, 'journal.db'), JOURNAL_MIGRATIONS, sealing)
  const blocks = await createBlockStore(PORTS, {
    directory: join(folder, 'blocks'),
    maxBytes: 4096 * MIB,
    sealing,
  })
  return { database, blocks, journal: createJournal(database) }
}

/** The program prints its argument. All arguments have one length, so one real result gives all others. */
async function prepare(folder: string, name: Case): Promise<void> {
  const [count, bytes] = CASES[name]
  const { database, blocks, journal } = await openStores(folder)
  const words = Array.from({ length: count }, (_, i) => `n${String(i).padStart(6, '0')}`)
  const bench = new Bench()
  const module = await bench.compile()
  const model = await bench.execute(module, inputOf('n000000', ''.padEnd(bytes)))
  await bench.stop()
  await blocks.put(module)
  const blobs: [Digest, Uint8Array][] = []
  const claims = await Array.fromAsync(words, async (word, task) => {
    const input = inputOf(word, word.padEnd(bytes))
    const output = Buffer.from(
      Buffer.from(model.output).toString('latin1').replace('n000000', word),
      'latin1',
    )
    const digest = digestOf(input)
    if (bytes > MIB) await blocks.put(input, digest)
    else blobs.push([digest, input])
    blobs.push([digestOf(output), output])
    return { task, input: digest, output: digestOf(output), trap: null, fuel: model.fuel }
  })
  const inputs = claims.map(({ input }) => input)
  const signed = signJob(module, inputs)
  blobs.push([signed.manifest.inputs, Buffer.from(inputs.join(''), 'hex')])
  const campaign = { id: signed.id, manifest: signed.bytes, submitted: 0 }
  Array.from(journal.create(campaign, { assurance: 'audited' } as never, blobs))
  journal.catalog.annotate(signed.id, { taskNames: words })
  const records = claims.map(({ task, output, fuel }) => ({
    key: `task/${task}` as const,
    value: JSON.stringify({ status: 'accepted', outcome: { vote: { output, trap: null, fuel: `${fuel}` } } }),
  }))
  const documents = Array.from({ length: Math.ceil(count / RECEIPTS_PER_BATCH) }, (_, i) =>
    signBatches(signed, claims.slice(i * RECEIPTS_PER_BATCH, (i + 1) * RECEIPTS_PER_BATCH)),
  )
    .flat()
    .map((document) => ({ kind: 'receipts', bytes: document }) as const)
  journal.append([{ campaign: signed.id, records, documents, outputs: [], files: [], judgements: [] }])
  database.close()
  writeFileSync(join(folder, 'id'), signed.id)
}

async function write(folder: string): Promise<void> {
  const { database, blocks, journal } = await openStores(folder)
  const services = {
    database,
    ctx: { journal, blocks, outputs: new OutputStore(journal), find: () => undefined },
  }
  const requester = {
    evidence: (id: CampaignId) => openEvidence(services as never, id),
    taskNames: (id: CampaignId) => journal.catalog.taskNames(id),
    attributions: { of: () => ({ name: null, mayShowId: true }), setName: () => 0 },
  }
  const id = readFileSync(join(folder, 'id'), 'utf8')
  const components = { ...PORTS, requester, identity: RESEARCHER, version: '1.0.0', home: '/' }
  await saveRecord(
    await writeRecord(components, { id, title: 'size', campaigns: [{ id }] }),
    join(folder, 'record.zip'),
  )
}

async function verify(folder: string): Promise<void> {
  const found = await verifyRecord(join(folder, 'record.zip'), { sample: 2 })
  if (found.verdict !== 'verified') throw new Error(JSON.stringify(found))
}

const STEPS = { prepare, write, verify }

function measure(step: keyof typeof STEPS, folder: string, name: Case) {
  const printed = execFileSync(process.execPath, [import.meta.filename, step, folder, name], {
    encoding: 'utf8',
  })
  return JSON.parse(printed) as { seconds: number; cpuSeconds: number; peakMb: number }
}

const [step, stepFolder = '', stepCase] = process.argv.slice(2)
if (step !== undefined && step in STEPS) {
  // As the agent and the commands do.
  if (step !== 'prepare') tuneGarbageCollection()
  collectDuringRecords()
  const [started, before] = [performance.now(), process.cpuUsage()]
  await STEPS[step as keyof typeof STEPS](stepFolder, stepCase as Case)
  const { user, system } = process.cpuUsage(before)
  const [seconds, cpuSeconds] = [(performance.now() - started) / 1000, (user + system) / 1e6].map((value) =>
    Number(value.toFixed(1)),
  )
  console.log(
    JSON.stringify({ seconds, cpuSeconds, peakMb: Math.round(process.resourceUsage().maxRSS * 1.024e-3) }),
  )
} else {
  const baseline = new Map<string, number>()
  for (const name of Object.keys(CASES) as Case[]) {
    if (name !== 'small' && name !== (step ?? name)) continue
    const folder = mkdtempSync(join(tmpdir(), 'askee-record-size-'))
    try {
      measure('prepare', folder, name)
      for (const one of ['write', 'verify'] as const) {
        const figures = measure(one, folder, name)
        if (name === 'small') baseline.set(one, figures.peakMb)
        if (figures.peakMb > (baseline.get(one) ?? 0) + MAX_EXTRA_MB) process.exitCode = 1
        const recordMb = Math.round(statSync(join(folder, 'record.zip')).size / 1e5) / 10
        console.log(name, one, JSON.stringify({ recordMb, ...figures }))
      }
    } finally {
      rmSync(folder, { recursive: true, force: true })
    }
  }
}
