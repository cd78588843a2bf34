import { inputRead, inputSize } from './abi'

/**
 * Reads the task's input sequentially. All numbers are little-endian. Reading past the end traps (`unreachable`), so a
 * malformed input gives the same result on every node.
 */
export class Reader {
  private bytes: StaticArray<u8>
  private position: i32 = 0

  constructor() {
    const size = inputSize()
    this.bytes = new StaticArray<u8>(size)
    if (inputRead(changetype<usize>(this.bytes), 0, size) != size) unreachable()
  }

  /** Bytes not read yet. */
  get remaining(): i32 {
    return this.bytes.length - this.position
  }

  u8(): u8 {
    return load<u8>(this.take(1))
  }

  u32(): u32 {
    return load<u32>(this.take(4))
  }

  u64(): u64 {
    return load<u64>(this.take(8))
  }

  f64(): f64 {
    return load<f64>(this.take(8))
  }

  /** Reads the next `length` bytes as UTF-8 text. The default is all remaining bytes. */
  text(length: i32 = this.remaining): string {
    return String.UTF8.decodeUnsafe(this.take(length), length)
  }

  /** Reads one line and consumes its terminator: LF, CRLF or the end of the input. */
  line(): string {
    const start = changetype<usize>(this.bytes) + this.position
    let length = 0
    while (length < this.remaining && load<u8>(start + length) != 0x0a) length++
    this.position += min(length + 1, this.remaining)
    if (length > 0 && load<u8>(start + length - 1) == 0x0d) length--
    return String.UTF8.decodeUnsafe(start, length)
  }

  /** Reads the next `length` bytes into a new array. */
  byteArray(length: i32): StaticArray<u8> {
    const from = this.take(length)
    const out = new StaticArray<u8>(length)
    memory.copy(changetype<usize>(out), from, length)
    return out
  }

  /** Reads the next `length` doubles into a new array. */
  f64Array(length: i32): StaticArray<f64> {
    if (<u32>length > <u32>(this.remaining / 8)) unreachable()
    const from = this.take(length * 8)
    const out = new StaticArray<f64>(length)
    memory.copy(changetype<usize>(out), from, length * 8)
    return out
  }

  /** Consumes `length` bytes and returns their address. */
  private take(length: i32): usize {
    if (<u32>length > <u32>this.remaining) unreachable()
    const address = changetype<usize>(this.bytes) + this.position
    this.position += length
    return address
  }
}
