import { createHash } from 'node:crypto'
import type { ControlClient } from '@askee/client'
import { digestOf, errorCode } from '@askee/core'
import type { PreparedTask } from '@askee/wasi'
import { EXIT } from '../../exit.ts'
import { count } from '../../terminal/count.ts'
import { isFancy, printNote } from '../../terminal/output.ts'
import { trapLines } from '../../terminal/traps.ts'
import { assuranceOf, readChecker, requestOf } from '../campaign-options.ts'
import { type Sendable, sendBlocks } from '../inputs.ts'
import type { InvitedWork } from '../invited-work.ts'
import { reasonLines } from '../results.ts'
import { waitTelling } from '../waiting.ts'
import { Collector, type Wanted } from './collect.ts'
import type { RunOptions } from './index.ts'
import { inputOf, type NamedInput, type Start } from './inputs.ts'
import { RunRecord } from './record.ts'
import { throughRestarts } from './restarts.ts'

export interface MeshRun {
  readonly start: Start
  readonly task: PreparedTask
  readonly inputs: readonly NamedInput[]
  readonly work: InvitedWork
}

/** Sends what was not sent yet, and waits for all: campaigns of an earlier run of the same command go on. */
export async function runOnMesh(client: ControlClient, run: MeshRun, options: RunOptions): Promise<void> {
  const record = await RunRecord.open(options.outputDir)
  const module = digestOf(run.task.module)
  const checker = await readChecker(options)
  const check = checker && digestOf(checker)
  const wanted: (Wanted & Sendable)[] = []
  for (const input of run.inputs) {
    const read = () => inputOf(input, run.task.kind, run.start)
    const bytes = await read()
    const digest = digestOf(bytes)
    const { fuel, outputKb, memoryMb, f, engines, assurance } = options
    const more = [check, options.prove].filter((part) => part !== undefined)
    const parts = [run.task.source, digest, fuel, outputKb, memoryMb, f, engines, assurance, ...more]
    const key = createHash('sha256').update(parts.join()).digest('hex')
    const content = async function* () {
      yield await read()
    }
    wanted.push({ name: input.name, key, digest, length: bytes.byteLength, content })
  }
  const collector = new Collector(wanted, run.task.kind, options.outputDir, record)
  const campaigns = await campaignsUnderWay(client, wanted, record, collector)
  const unsent = wanted.filter(({ name, key }) => {
    const sent = record.get(name, key)
    return sent === undefined || (sent.failure === undefined && !campaigns.has(sent.campaign))
  })
  if (unsent.length > 0) {
    await record.makeRoom(unsent.map(({ name }) => name))
    // Where no result can be written, nothing is asked for.
    await record.save()
    // One after the other: each is in memory as a whole.
    await (isFancy(process.stderr) ? sendCounting(client, unsent) : sendBlocks(client, unsent, 1))
    await client.putBlock(run.task.module)
    const inputs = unsent.map(({ digest }) => digest)
    if (checker !== undefined) await client.putBlock(checker)
    const request = requestOf(module, inputs, run.work, options, run.task.admission)
    const { id } = await client.submit({ ...request, ...(check !== undefined && { check }) })
    printNote(`campaign ${id}: ${count(inputs.length, 'task')}, f = ${options.f}`)
    unsent.forEach(({ name, key }, index) => {
      record.set(name, { key, campaign: id, index })
    })
    await record.save()
    campaigns.add(id)
  }
  if (unsent.length < wanted.length) {
    printNote(`${wanted.length - unsent.length} of ${count(wanted.length, 'task')} were sent before`)
  }
  for (const id of campaigns)
    await throughRestarts(client, () => waitFor(client, id, collector, run.work, options))
  if (options.outputDir === undefined) {
    for (const { name } of wanted) {
      process.stdout.write(collector.endings.get(name)?.output.stdout ?? '')
      process.stderr.write(collector.endings.get(name)?.output.stderr ?? '')
    }
  }
  conclude(wanted, record, options)
}

/** Shows how many were sent: ten thousand take minutes. */
async function sendCounting(client: ControlClient, inputs: readonly Sendable[]): Promise<void> {
  const counted = inputs.map((input, index) => ({
    ...input,
    content: () => {
      process.stderr.write(`\r${index} of ${count(inputs.length, 'input')} sent\x1b[K`)
      return input.content()
    },
  }))
  await sendBlocks(client, counted, 1).finally(() => process.stderr.write('\r\x1b[K'))
}

/** Takes what earlier campaigns have brought since, and returns those that still run. */
async function campaignsUnderWay(
  client: ControlClient,
  wanted: readonly Wanted[],
  record: RunRecord,
  collector: Collector,
): Promise<Set<string>> {
  const open = wanted
    .map(({ name, key }) => record.get(name, key))
    .filter((sent) => sent?.failure === undefined)
  const running = new Set<string>()
  for (const id of new Set(open.map((sent) => sent?.campaign))) {
    if (id === undefined) continue
    const campaign = await client.overview(id).catch((error: unknown) => {
      // It was sent by another agent, or forgotten.
      if (errorCode(error) === 'compute/unknown-campaign') return undefined
      throw error
    })
    if (campaign?.state === 'running') running.add(id)
    else if (campaign !== undefined) await collector.follow(client, id)
  }
  return running
}

async function waitFor(
  client: ControlClient,
  id: string,
  collector: Collector,
  { purpose }: InvitedWork,
  options: RunOptions,
): Promise<void> {
  const { f, engines, outputDir } = options
  const { tasks } = await client.overview(id)
  const again =
    outputDir === undefined
      ? ', but only this command receives its results: --output-dir would keep them'
      : ', and the same command resumes it'
  const isProven = options.prove !== undefined
  const assurance = assuranceOf(options)
  const awaited = { id, purpose, tasks: tasks.length, f, engines, assurance, isProven, again }
  await waitTelling(client, awaited, () => collector.follow(client, id))
  for (const line of reasonLines((await client.overview(id)).tasks)) printNote(line.trim())
}

function conclude(wanted: readonly Wanted[], record: RunRecord, { outputDir }: RunOptions): void {
  const ended = wanted.map(({ name, key }) => ({ name, failure: record.get(name, key)?.failure }))
  const failed = ended.filter(({ failure }) => typeof failure === 'string')
  const undecided = ended.filter(({ failure }) => failure === undefined)
  for (const { name, failure } of failed.slice(0, 10)) printNote(`${name}: ${failure}`)
  if (failed.length > 10) printNote(`… and ${failed.length - 10} more that failed`)
  for (const line of trapLines(failed.map(({ failure }) => failure ?? null))) printNote(line)
  const where = outputDir === undefined ? '' : ` in ${outputDir}`
  const counts = [`${ended.length - undecided.length} of ${count(ended.length, 'result')}${where}`]
  if (failed.length > 0) counts.push(`${failed.length} of them from a failed program`)
  if (undecided.length > 0) counts.push('the same command retries the others')
  printNote(counts.join('; '))
  if (failed.length + undecided.length > 0) process.exitCode = EXIT.failure
}
