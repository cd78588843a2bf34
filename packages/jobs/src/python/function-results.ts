/**
 * Writes the results of a Python function to an output folder. A task runs a batch of items, but the folder
 * gets files for each item, named after its position, and a table with a row for each.
 */
import { buffer } from 'node:stream/consumers'
import { findRejection, type RejectionView } from '@askee/client'
import { collectCampaignResults } from '../campaign/collect.ts'
import type { Emit } from '../events.ts'
import { discardResult } from '../results/doubt.ts'
import { assertNameIsFree, confirmFetched, type ResultPart, type ResultSource } from '../results/fetch.ts'
import { writeOutcome } from '../results/outputs.ts'
import { RunRecord } from '../results/record.ts'
import { formatCsv, writeTable } from '../results/table.ts'
import {
  describeWritten,
  detectFileChange,
  detectResultChange,
  isResultLost,
  warnAboutChanges,
} from '../results/verify.ts'
import { type CallResult, failedCall, readCallResults } from './answers.ts'
import { isPositionsName, parsePositions } from './positions.ts'

const TABLE_HEADER = ['item', 'status', 'value', 'output', 'error']

export interface ItemResult {
  /** The item's position. */
  readonly name: string
  readonly status: 'ok' | 'failed' | 'no result'
  /** Empty if it is long. */
  readonly value: string
  readonly error: string
}

/** Where an item's result comes from, as the folder's record stores it. */
interface Origin {
  /** The digest of the task's output, and the offset of the item's answer in it. */
  readonly key: string
  readonly campaign: string
  /** The task's index in its campaign. */
  readonly index: number
}

/** Whether `askee.map` or an executor sent the job, with a function. */
export function isFunctionJob(parts: readonly ResultPart[]): boolean {
  return parts.every(
    ({ campaign: { job }, names, isNamed }) =>
      isNamed &&
      job?.program?.endsWith('()') === true &&
      job.outputDir === undefined &&
      names.values().every(isPositionsName),
  )
}

/**
 * Writes each item's value as JSON to `POSITION.out`, until the job has ended.
 * @throws AskeeError `cli/usage` if the folder has other results with the same names
 */
export async function fetchFunctionResults(
  client: ResultSource,
  parts: readonly ResultPart[],
  outputDir: string,
  emit: Emit,
): Promise<{ record: RunRecord; items: ItemResult[] }> {
  const folder = new ItemFolder(outputDir, new Set(parts.map(({ campaign }) => campaign.id)))
  for (const part of parts) await fetchPart(client, part, folder)
  folder.discardObsolete()
  const items = listItemPositions(parts, folder.fetched)
  writeTable(outputDir, [TABLE_HEADER, ...items.map(toRow)], emit)
  warnAboutChanges(folder.changes, emit)
  await confirmFetched(client, folder.record, folder.changes)
  return { record: folder.record, items }
}

/** Writes the items of one of the job's campaigns, until that has ended. */
async function fetchPart(client: ResultSource, part: ResultPart, folder: ItemFolder): Promise<void> {
  const campaign = part.campaign.id
  /** The positions that were written for each task, by the task's index. */
  const written = new Map<number, number[]>()
  const withdraw = (index: number): void => {
    for (const position of written.get(index) ?? []) folder.discard(position)
  }
  await collectCampaignResults(
    client,
    campaign,
    async ({ index, trap, digest, rejections }, chunks) => {
      const taskName = part.names.get(index)
      if (taskName === undefined) return
      const items = await splitIntoItems(taskName, await buffer(chunks), trap, rejections)
      // This result may correct an earlier one.
      withdraw(index)
      for (const { offset, position, result } of items) {
        const key = `${digest}/${offset}${findRejection(rejections, offset) ? '/rejected' : ''}`
        folder.save(position, { key, campaign, index }, result)
      }
      written.set(
        index,
        items.map(({ position }) => position),
      )
    },
    { withdraw },
  )
}

/** Returns the results of the items that a task's name lists. `offset` is the place of an item's answer in the output. */
export async function splitIntoItems(
  taskName: string,
  output: Uint8Array,
  trap: string | null,
  rejections?: readonly RejectionView[],
): Promise<{ offset: number; position: number; result: CallResult }[]> {
  const results = await readCallResults(output, trap, Number.parseInt(taskName, 10))
  const positions = parsePositions(taskName, results.length)
  // A task that has failed as a whole has one result for all of its items.
  const isPerItem = results.length === positions.length
  return positions.flatMap((position, offset) => {
    const reason = findRejection(rejections, offset)
    const result = reason === undefined ? (results[isPerItem ? offset : 0] as CallResult) : failedCall(reason)
    return position === null ? [] : [{ offset, position, result }]
  })
}

export function toItemResult(
  position: number,
  { value, error }: CallResult,
  failure: string | null,
): ItemResult {
  return {
    name: String(position),
    status: failure === null ? 'ok' : 'failed',
    value,
    error: error || (failure ?? ''),
  }
}

/** Lists all items in order, including those without a result. Of a task whose name is a single number, only the first is known. */
export function listItemPositions(
  parts: readonly ResultPart[],
  results: ReadonlyMap<number, ItemResult>,
): ItemResult[] {
  const named = parts.flatMap(({ names }) => [...names.values()].flatMap((name) => parsePositions(name, 1)))
  const last = [...named, ...results.keys()].reduce<number>((most, one) => Math.max(most, one ?? -1), -1)
  return Array.from(
    { length: last + 1 },
    (_, position) =>
      results.get(position) ?? { name: String(position), status: 'no result', value: '', error: '' },
  )
}

export function formatItemTable(items: readonly ItemResult[]): Buffer {
  return formatCsv([TABLE_HEADER, ...items.map(toRow)])
}

function toRow({ name, status, value, error }: ItemResult): string[] {
  const outputFile = { ok: `${name}.out`, failed: `${name}.err`, 'no result': '' }[status]
  return [name, status, value, outputFile, error]
}

/** The output folder of a function's job, during one fetch. */
class ItemFolder {
  readonly record: RunRecord
  /** How the user has changed the files that an earlier fetch wrote, by the item's name. */
  readonly changes = new Map<string, string>()
  readonly #path: string
  readonly #campaigns: ReadonlySet<string>
  /** The items that have a result in this fetch, by position. */
  readonly fetched = new Map<number, ItemResult>()

  /** @param campaigns the ids of the job's campaigns */
  constructor(path: string, campaigns: ReadonlySet<string>) {
    this.record = new RunRecord(path)
    this.#path = path
    this.#campaigns = campaigns
  }

  /** Writes an item's files, unless an earlier fetch has written the same result. */
  save(position: number, origin: Origin, result: CallResult): void {
    const { outcome } = result
    const name = String(position)
    assertNameIsFree(this.#path, name, this.record, this.#campaigns)
    if (this.#isWritten(name, origin.key)) {
      const change = this.#detectChange(name)
      if (change !== undefined) this.changes.set(name, change)
    } else {
      // Recorded first, so that after a kill the files are not taken for the user's.
      this.record.save([[name, origin]])
      const failure = writeOutcome(this.#path, name, outcome)
      this.record.save([[name, { ...origin, failure, written: describeWritten(outcome) }]])
    }
    const failure = this.record.entries.get(name)?.failure ?? null
    this.fetched.set(position, toItemResult(position, result, failure))
  }

  discard(position: number): void {
    const name = String(position)
    discardResult(this.record, this.#path, name)
    this.fetched.delete(position)
  }

  /** Discards the results of items that the script has since removed or changed, unless the user edited them. */
  discardObsolete(): void {
    for (const [name, { campaign }] of [...this.record.entries]) {
      const isObsolete = this.#campaigns.has(campaign) && !this.fetched.has(Number(name))
      if (isObsolete && this.#detectChange(name) === undefined) discardResult(this.record, this.#path, name)
    }
  }

  /** Whether the result with this key was written completely, and its files are still there. */
  #isWritten(name: string, key: string): boolean {
    const entry = this.record.entries.get(name)
    return entry?.key === key && entry.failure !== undefined && !isResultLost(this.#path, name, entry.written)
  }

  /** Describes how the files of a successful item differ from what was written, if they do. */
  #detectChange(name: string): string | undefined {
    const { failure, written } = this.record.entries.get(name) ?? {}
    if (failure !== null || isResultLost(this.#path, name, written)) return undefined
    return detectResultChange(this.#path, name, written) ?? detectFileChange(this.#path, name, written)
  }
}
