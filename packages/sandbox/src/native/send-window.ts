import { MAX_FRAME_CHUNK_BYTES, SEND_WINDOW_BYTES } from './warden-frames.ts'

/** Credit-based flow control for bytes sent to a runner. It bounds the queued bytes, so that FREEZE or KILL never waits long. */
export class FlowControlWindow {
  readonly #write: (chunk: Uint8Array) => void
  readonly #waiting: Uint8Array[] = []
  #room = SEND_WINDOW_BYTES
  readonly #onDrained: (() => void)[] = []

  constructor(write: (chunk: Uint8Array) => void) {
    this.#write = write
  }

  push(bytes: Uint8Array): void {
    if (bytes.byteLength > 0) this.#waiting.push(bytes)
    this.#flush()
  }

  /** Allows `bytes` more bytes to be sent. */
  grant(bytes: number): void {
    this.#room += bytes
    this.#flush()
  }

  /** Resolves when all bytes have been sent. */
  async drained(): Promise<void> {
    if (this.#waiting.length > 0) await new Promise<void>((resolve) => this.#onDrained.push(resolve))
  }

  #flush(): void {
    for (let next = this.#waiting[0]; next !== undefined && this.#room > 0; next = this.#waiting[0]) {
      const chunk = next.subarray(0, Math.min(MAX_FRAME_CHUNK_BYTES, this.#room))
      this.#room -= chunk.byteLength
      if (chunk.byteLength === next.byteLength) this.#waiting.shift()
      else this.#waiting[0] = next.subarray(chunk.byteLength)
      this.#write(chunk)
    }
    if (this.#waiting.length === 0) for (const resolve of this.#onDrained.splice(0)) resolve()
  }
}
