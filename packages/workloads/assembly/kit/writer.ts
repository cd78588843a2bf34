import { logWrite, outputWrite } from './abi'

/**
 * Buffers little-endian binary output until `flush`. Flush in the last step, so that a task that is stopped and resumed
 * has not produced partial output.
 */
export class Writer {
  private bytes: StaticArray<u8>
  private length: i32 = 0

  /** @param capacity the buffer size in bytes. Writing more traps (`unreachable`) */
  constructor(capacity: i32) {
    this.bytes = new StaticArray<u8>(capacity)
  }

  u8(value: u8): void {
    store<u8>(this.take(1), value)
  }

  u32(value: u32): void {
    store<u32>(this.take(4), value)
  }

  u64(value: u64): void {
    store<u64>(this.take(8), value)
  }

  f64(value: f64): void {
    store<f64>(this.take(8), value)
  }

  /** Copies `length` bytes from `address`. */
  copy(address: usize, length: i32): void {
    memory.copy(this.take(length), address, length)
  }

  /** Appends the buffered bytes to the task's output, and empties the buffer. */
  flush(): void {
    outputWrite(changetype<usize>(this.bytes), this.length)
    this.length = 0
  }

  private take(length: i32): usize {
    if (<u32>length > <u32>(this.bytes.length - this.length)) unreachable()
    const address = changetype<usize>(this.bytes) + this.length
    this.length += length
    return address
  }
}

/** Appends `text` to the output as UTF-8. */
export function writeText(text: string): void {
  const bytes = String.UTF8.encode(text)
  outputWrite(changetype<usize>(bytes), bytes.byteLength)
}

/** Writes `text` as one line to the log of the node that runs the task. */
export function log(text: string): void {
  const bytes = String.UTF8.encode(text)
  logWrite(changetype<usize>(bytes), bytes.byteLength)
}
