/** Derives the table, the plain values, the page and the metadata from the index. The writer and the verifier both feed it. */
import type { SignedManifest } from '@askee/compute-protocol/manifest'
import { BoundedMap, type Digest, orUndefined } from '@askee/core'
import { renderMetadata as renderFirstMetadata } from './format/metadata.ts'
import { renderPage as renderFirstPage } from './format/page.ts'
import { type PlainCall, readExcerpt, readPlainCalls } from './format/plain/calls.ts'
import { ValueLines } from './format/plain/lines.ts'
import type { About, Header, PartLine, SecondAbout, TaskLine } from './format/schema.ts'
import { type Described, Summary } from './format/summary.ts'
import { Contents } from './inventory/contents.ts'
import { allowedMemoryBytes } from './memory-limit.ts'
import { ItemRows } from './wording/item-rows.ts'
import { renderMetadata } from './wording/metadata.ts'
import { type Facts, renderPage, WORDING } from './wording/page.ts'

type Part = Parameters<Summary['addPart']>

interface Options {
  /** Receives each line of `values.jsonl`, in the order of the tasks. */
  readonly onCall?: (call: PlainCall) => Promise<void>
  /** How many entries of each kind of content to keep, if more than the header has. */
  readonly maxEntries?: number | undefined
  /** No further lines are derived once they exceed this size. A task's short name can stand for a million lines. */
  readonly maxValueBytes?: number
}

export class GeneratedFiles implements Facts {
  readonly summary: Summary
  readonly values = new ValueLines()
  readonly contents: Contents
  readonly items = new ItemRows()
  /** How many results have only an excerpt. */
  withheld = 0
  readonly #version: Header['version']
  readonly #onCall: ((call: PlainCall) => Promise<void>) | undefined
  readonly #maxValueBytes: number
  readonly #guardLimits = new BoundedMap<Digest, number>(8)
  /** The present part, until it has a result. One without results appears nowhere. */
  #pending: Part | undefined

  constructor(version: Header['version'], { onCall, maxEntries, maxValueBytes = Infinity }: Options = {}) {
    this.summary = new Summary(version)
    this.contents = new Contents(maxEntries)
    this.#version = version
    this.#onCall = onCall
    this.#maxValueBytes = maxValueBytes
  }

  async addPart(
    line: PartLine,
    signed: SignedManifest,
    module: Described,
    shared?: Described,
  ): Promise<void> {
    const { summary } = this
    if (this.#version === 1) return summary.addPart(line, signed, module, shared)
    const { manifest } = signed
    summary.purpose ||= manifest.purpose
    summary.started = Math.min(summary.started, manifest.created)
    const memoryBytes = Math.max(manifest.resources.memoryBytes, await this.#readGuardLimit(module))
    const allowed = { ...manifest, resources: { ...manifest.resources, memoryBytes } }
    this.#pending = [line, { ...signed, manifest: allowed }, module, shared]
  }

  /** @returns the task's line in the table */
  async addTask(
    line: TaskLine,
    input: Described,
    output: Described | undefined,
    excerpt?: Described,
  ): Promise<string> {
    if (this.#version === 1) return this.summary.addTask(line, input, output)
    if (this.#pending !== undefined && line.result !== undefined) {
      const [, , module, shared] = this.#pending
      this.summary.addPart(...this.#pending)
      await this.contents.addPart(module, shared)
      this.#pending = undefined
    }
    await this.contents.addTask(line, input, output, excerpt)
    if (excerpt !== undefined && line.result !== undefined) this.withheld++
    if (excerpt !== undefined) this.summary.folders.add('data/')
    // An excerpt cannot take the place of an output that the record has.
    const isExcerpt = excerpt !== undefined && output?.layout === undefined
    await this.#addCalls(() => (isExcerpt ? readExcerpt(excerpt) : readPlainCalls(line, input, output)))
    return this.summary.addTask(line, input, output)
  }

  async #addCalls(read: () => Promise<Iterable<PlainCall>>): Promise<void> {
    const isTooLarge = (): boolean => this.values.bytes > this.#maxValueBytes
    if (isTooLarge()) return
    for (const call of await read()) {
      this.values.add(call)
      this.items.add(call)
      await this.#onCall?.(call)
      if (isTooLarge()) return
    }
  }

  /** Returns undefined if the record was worded by another release. */
  page(about: About | SecondAbout): string | undefined {
    if (!('wording' in about)) return renderFirstPage(about, this.summary)
    return about.wording === WORDING ? renderPage(about, this) : undefined
  }

  /** Returns undefined if the record was worded by another release. */
  metadata(about: About | SecondAbout): string | undefined {
    if (!('wording' in about)) return renderFirstMetadata(about, this.summary)
    return about.wording === WORDING ? renderMetadata(about, this) : undefined
  }

  async #readGuardLimit({ content, readStart }: Described): Promise<number> {
    const known = this.#guardLimits.get(content.sha256)
    const module = known === undefined && (await readStart?.(0, content.stored?.bytes ?? 0))
    if (!module) return known ?? 0
    const limit = orUndefined(() => allowedMemoryBytes(module, 0)) ?? 0
    this.#guardLimits.set(content.sha256, limit)
    return limit
  }
}
