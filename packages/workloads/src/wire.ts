import { AskeeError, fromUtf8 } from '@askee/core'

/** Builds a task input from little-endian numbers and bytes, in the format that the task kit's `Reader` reads. */
export class InputWriter {
  readonly #chunks: Uint8Array[] = []

  u8(value: number): this {
    return this.#number(1, (view) => view.setUint8(0, value))
  }

  u32(value: number): this {
    return this.#number(4, (view) => view.setUint32(0, value, true))
  }

  u64(value: number | bigint): this {
    return this.#number(8, (view) => view.setBigUint64(0, BigInt(value), true))
  }

  f64(value: number): this {
    return this.#number(8, (view) => view.setFloat64(0, value, true))
  }

  f64s(values: Iterable<number>): this {
    for (const value of values) this.f64(value)
    return this
  }

  bytes(bytes: Uint8Array): this {
    this.#chunks.push(bytes)
    return this
  }

  /** Returns all bytes written so far. */
  finish(): Uint8Array {
    return new Uint8Array(Buffer.concat(this.#chunks))
  }

  #number(size: number, set: (view: DataView) => void): this {
    const chunk = new Uint8Array(size)
    set(new DataView(chunk.buffer))
    return this.bytes(chunk)
  }
}

/** Creates the error for an accepted output that a correct task cannot produce. */
export function badOutputError(expected: string, output: Uint8Array): AskeeError<'workloads/bad-output'> {
  const text = `expected ${expected}, received ${output.byteLength} bytes of something else`
  return new AskeeError('workloads/bad-output', text, { expected, outputBytes: output.byteLength })
}

/** Decodes each output as text, which must match `pattern`. Throws `workloads/bad-output` on a mismatch. */
export function readTexts(outputs: readonly Uint8Array[], expected: string, pattern: RegExp): string[] {
  return outputs.map((output) => {
    const text = decode(output, expected)
    if (!pattern.test(text)) throw badOutputError(expected, output)
    return text
  })
}

/** Sums task outputs that each hold a decimal count. */
export function sumOfCounts(outputs: readonly Uint8Array[]): string {
  const counts = readTexts(outputs, 'a count in decimal digits', /^\d{1,20}$/)
  return String(counts.reduce((sum, digits) => sum + BigInt(digits), 0n))
}

/** Decodes a binary output that must hold exactly `count` doubles after `offset` bytes. */
export function readDoubles(output: Uint8Array, offset: number, count: number): Float64Array {
  if (output.byteLength !== offset + 8 * count) {
    throw badOutputError(`${offset} bytes and ${count} doubles`, output)
  }
  const view = new DataView(output.buffer, output.byteOffset, output.byteLength)
  return Float64Array.from({ length: count }, (_, i) => view.getFloat64(offset + 8 * i, true))
}

function decode(output: Uint8Array, expected: string): string {
  try {
    return fromUtf8(output)
  } catch (cause) {
    throw new AskeeError('workloads/bad-output', `expected ${expected}, received no UTF-8`, {}, { cause })
  }
}
