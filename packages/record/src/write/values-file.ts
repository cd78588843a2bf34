import { AskeeError, getOrInsert } from '@askee/core'
import { MIB } from '@askee/core/units'
import type { PlainCall } from '../format/plain/calls.ts'

const WINDOW_BYTES = 16 * MIB
const MAX_WINDOW_BYTES = 512 * MIB
/** The window doubles if filling it has derived this many times its size, as when the tasks' positions are interleaved. */
const MAX_OVERHEAD = 4

/** Derives the lines of one task again. */
type Derive = () => AsyncIterable<PlainCall>

/**
 * Puts the lines of `values.jsonl` into the order of their positions. It keeps only their sizes, and derives the lines of one
 * window of the file at a time, because a job's values may exceed the memory.
 */
export class ValuesFile {
  /** For each task with lines: the number of its first line, in the order in which they were added. */
  readonly #tasks: { readonly derive: Derive; readonly first: number }[] = []
  readonly #positions: number[] = []
  readonly #sizes: number[] = []
  readonly #owners: number[] = []
  #windowBytes: number
  #pending: Derive | undefined
  /** The file is read twice, and most have one window. */
  #onlyWindow: Buffer | undefined

  constructor(windowBytes = WINDOW_BYTES) {
    this.#windowBytes = windowBytes
  }

  beginTask(derive: Derive): void {
    this.#pending = derive
  }

  add({ position, json }: PlainCall): void {
    if (this.#pending !== undefined) this.#tasks.push({ derive: this.#pending, first: this.#sizes.length })
    this.#pending = undefined
    this.#positions.push(position)
    this.#sizes.push(Buffer.byteLength(json) + 1)
    this.#owners.push(this.#tasks.length - 1)
  }

  async *read(): AsyncGenerator<Uint8Array> {
    if (this.#onlyWindow !== undefined) return yield this.#onlyWindow
    const positions = this.#positions
    const order = Uint32Array.from(positions.keys()).sort(
      (a, b) => (positions[a] as number) - (positions[b] as number) || a - b,
    )
    for (let next = 0; next < order.length;) {
      /** For each task in the window, the offset of each of its lines there. */
      const wanted = new Map<number, Map<number, number>>()
      const start = next
      let size = 0
      for (; next < order.length && size < this.#windowBytes; next++) {
        const line = order[next] as number
        getOrInsert(wanted, this.#owners[line] as number, () => new Map()).set(line, size)
        size += this.#sizes[line] as number
      }
      const window = await this.#fill(Buffer.alloc(size, '\n'), wanted)
      if (next - start === order.length) this.#onlyWindow = window
      yield window
    }
  }

  async #fill(window: Buffer, wanted: ReadonlyMap<number, Map<number, number>>): Promise<Buffer> {
    let derivedBytes = 0
    for (const [task, offsets] of wanted) {
      const { derive, first } = this.#tasks[task] as { derive: Derive; first: number }
      let line = first
      for await (const { json } of derive()) {
        derivedBytes += this.#sizes[line] ?? 0
        const offset = offsets.get(line)
        if (offset !== undefined && window.write(json, offset) + 1 === this.#sizes[line]) offsets.delete(line)
        if (offsets.size === 0) break
        line++
      }
      if (offsets.size > 0) throw new AskeeError('record/unavailable', "the job's data was deleted meanwhile")
    }
    if (derivedBytes > MAX_OVERHEAD * window.byteLength)
      this.#windowBytes = Math.min(2 * Math.max(window.byteLength, this.#windowBytes), MAX_WINDOW_BYTES)
    return window
  }
}
