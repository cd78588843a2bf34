/**
 * Finds what a continued Python job still stores of items that it no longer has. A batch cannot be published in part, because
 * manifests and receipts name all of its bytes. An item that was only sent again, as after a failure, is not removed.
 */
import { createHash } from 'node:crypto'
import type { CooperativeYield } from '@askee/core'
import { type Call, isFunctionTask, parsePositions, readBatch, readFile } from '../format/plain/batch.ts'
import { check, type Data, isNode, MAX_DEPTH, unlessMalformed } from '../format/plain/data.ts'
import { preview } from './content.ts'
import { openTaskData, type Part } from './parts.ts'

const HAS_UNUSED_CALLS = /(?:^|,)x\d+(?:,|$)/
/** The files that hold items or other large values. The pickled calls name each. */
const VALUE_FILE = /^\.askee-(?:[\da-f]{64}$|items\/)/
const SHORT_TEXT = 0x8c

export class RemovedItems {
  readonly #parts: readonly Part[]
  readonly #turn: CooperativeYield
  readonly #batches = new Map<Part, Set<number>>()
  #usedFiles: Promise<Set<string>> | undefined

  private constructor(parts: readonly Part[], turn: CooperativeYield) {
    this.#parts = parts
    this.#turn = turn
    for (const part of parts) this.#batches.set(part, new Set())
  }

  static async find(parts: readonly Part[], turn: CooperativeYield): Promise<RemovedItems> {
    const removed = new RemovedItems(parts, turn)
    await removed.#findBatches()
    return removed
  }

  /** Whether a task's batch has a removed item. */
  isIn(part: Part, task: number): boolean {
    return this.#batches.get(part)?.has(task) === true
  }

  /** Those of a part's shared files that only removed items refer to. */
  async filesOf(part: Part, names: readonly string[]): Promise<Set<string>> {
    const candidates = names.filter((name) => VALUE_FILE.test(name))
    const isChanged = (task: number): boolean => part.nameOf(task) === null || this.isIn(part, task)
    if (candidates.length === 0 || !tasksOf(part).some(isChanged)) return new Set()
    this.#usedFiles ??= this.#findUsedFiles()
    const used = await this.#usedFiles
    return new Set(candidates.filter((name) => !used.has(name)))
  }

  async *#liveTasks(): AsyncGenerator<{ part: Part; task: number; name: string }> {
    for (const part of this.#parts)
      for (const task of tasksOf(part)) {
        const name = part.nameOf(task)
        if (name !== null) yield { part, task, name }
        await this.#turn.pause()
      }
  }

  async #findBatches(): Promise<void> {
    const suspects: { part: Part; task: number; unused: string[] }[] = []
    for await (const { part, task, name } of this.#liveTasks()) {
      if (!HAS_UNUSED_CALLS.test(name)) continue
      const calls = await readFingerprints(part, task, name)
      // The answers of a batch whose calls cannot be read may be those of any item.
      if (calls === 'unreadable') this.#batches.get(part)?.add(task)
      else suspects.push({ part, task, unused: calls.unused })
    }
    const removed = new Set(suspects.flatMap(({ unused }) => unused))
    for await (const { part, task, name } of this.#liveTasks()) {
      if (removed.size === 0) return
      const calls = await readFingerprints(part, task, name)
      if (calls !== 'unreadable') for (const call of calls.used) removed.delete(call)
    }
    for (const { part, task, unused } of suspects)
      if (unused.some((call) => removed.has(call))) this.#batches.get(part)?.add(task)
  }

  async #findUsedFiles(): Promise<Set<string>> {
    const used = new Set<string>()
    for await (const { part, task } of this.#liveTasks()) {
      if (this.isIn(part, task)) continue
      const pickled = await readFile(preview(await openTaskData(part, task, 'input')), 'stdin', Infinity)
      if (typeof pickled === 'string') continue
      for (let at = pickled.indexOf('.askee-', 4); at >= 0; at = pickled.indexOf('.askee-', at + 1)) {
        const length =
          pickled[at - 2] === SHORT_TEXT ? pickled.readUInt8(at - 1) : pickled.readUInt16LE(at - 4)
        used.add(pickled.toString('utf8', at, at + length))
      }
    }
    return used
  }
}

export function* tasksOf({ signed }: Part): Generator<number> {
  for (let task = 0; task < signed.manifest.count; task++) yield task
}

async function readFingerprints(
  part: Part,
  task: number,
  name: string,
): Promise<{ used: string[]; unused: string[] } | 'unreadable'> {
  const input = preview(await openTaskData(part, task, 'input'))
  const output = input.layout ? undefined : preview(await openTaskData(part, task, 'output'))
  const found = { used: [] as string[], unused: [] as string[] }
  if (!isFunctionTask(input, output)) return found
  const batch = await readBatch(input)
  if (typeof batch === 'string') return 'unreadable'
  const positions = parsePositions(name, batch.calls.length) ?? []
  const fingerprints = unlessMalformed(() => batch.calls.map(createFingerprinter()))
  for (const [offset, pair] of fingerprints?.entries() ?? [])
    found[typeof positions[offset] === 'number' ? 'used' : 'unused'].push(...pair)
  return fingerprints ? found : 'unreadable'
}

/**
 * Returns a function that digests a call's callable and its arguments, regardless of how they were pickled. The two are
 * compared separately: a method's object may be the item, and a failed item may be sent again with a corrected function.
 */
function createFingerprinter(): (call: Call) => [callable: string, args: string] {
  const known = new Map<Data, string>()
  const digest = (data: Data, depth: number): string => {
    if (data === null || !(typeof data === 'object' || typeof data === 'string'))
      return `${typeof data} ${data}`
    const earlier = known.get(data)
    if (earlier !== undefined) return earlier
    check(depth <= 5 * MAX_DEPTH)
    known.set(data, 'itself')
    const hash = createHash('sha256')
    if (isNode(data)) {
      const parts = [...data.fields, data.state ?? null, ...(data.added ?? [])].map((one) =>
        digest(one, depth + 1),
      )
      // The order of a set differs between processes.
      hash.update([data.tag, ...(data.tag.endsWith('set') ? parts.sort() : parts)].join())
    } else hash.update(typeof data).update(data)
    const result = hash.digest('base64')
    known.set(data, result)
    return result
  }
  return ({ callable, args, kwargs }) => [
    digest(callable, 0),
    digest({ tag: 'arguments', fields: args, added: kwargs }, 0),
  ]
}
