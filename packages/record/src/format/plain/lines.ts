import { hash } from 'node:crypto'
import { asBuffer, type Chunks } from '../../bytes.ts'
import { HashTable } from '../../hash-table.ts'
import { type PlainCall, positionOf } from './calls.ts'

const NEWLINE = 0x0a

/** The digests of the lines that `values.jsonl` must have. Tasks come in another order than items, and their values can be large. */
export class ValueLines {
  count = 0
  /** The size of the file that they form. */
  bytes = 0
  readonly #expected = new HashTable()
  #longest = 0

  add({ json }: PlainCall): void {
    this.#expected.add(hash('sha256', json))
    const length = Buffer.byteLength(json)
    this.#longest = Math.max(this.#longest, length)
    this.bytes += length + 1
    this.count++
  }

  /** Whether a file has exactly these lines, in the order of their positions. */
  async matches(file: Chunks): Promise<boolean> {
    const found = new HashTable()
    let [count, previous, pendingBytes] = [0, 0, 0]
    let pending: Buffer[] = []
    for await (const chunk of file) {
      let rest = asBuffer(chunk)
      for (let end = rest.indexOf(NEWLINE); end >= 0; end = rest.indexOf(NEWLINE)) {
        const line = Buffer.concat([...pending, rest.subarray(0, end)])
        const digest = hash('sha256', line)
        const position = positionOf(line.toString('latin1', 0, 32)) ?? -1
        if (found.add(digest) >= this.#expected.get(digest) || position < previous) return false
        previous = position
        count++
        pending = []
        pendingBytes = 0
        rest = rest.subarray(end + 1)
      }
      pending.push(rest)
      pendingBytes += rest.byteLength
      if (pendingBytes > this.#longest) return false
    }
    return count === this.count && pendingBytes === 0
  }
}
