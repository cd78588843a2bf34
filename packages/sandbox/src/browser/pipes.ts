/** The variant of `child/pipes.cjs` for browsers. That file documents these functions. */
import { CELL, type FrameMessage, MAX_DATA_BYTES, type SharedChannel } from './channel.ts'

/** Browsers do not reliably allocate arrays of 2 GiB. */
export const CAPS = { checkpoint: 2000 * 1024 * 1024, data: MAX_DATA_BYTES }

const inbox: FrameMessage[] = []
let channel: SharedChannel
let onGo = (): void => {}
/** The rest of the payload that is being read. */
let unread: Uint8Array = new Uint8Array()
let outgoing: FrameMessage & { written: number }
let busySince = 0

globalThis.onmessage = ({ data }: MessageEvent<SharedChannel | FrameMessage>): void => {
  if ('cells' in data) channel = data
  else {
    inbox.push(data)
    if (data.name === 'go') onGo()
  }
}

/** Resolves when all frames up to the next GO have arrived, so that they can be read synchronously. */
export async function isNextPossible(): Promise<true> {
  await new Promise<void>((resolve) => {
    onGo = resolve
  })
  busySince = performance.now()
  return true
}

export function readHeader(): { name: string; length: number } {
  const { name, payload } = inbox.shift() as FrameMessage
  unread = payload
  return { name, length: payload.length }
}

export function readBytes(length: number): Buffer {
  const bytes = Buffer.from(unread.buffer, unread.byteOffset, length)
  unread = unread.subarray(length)
  return bytes
}

export function fill(target: Uint8Array): Uint8Array {
  target.set(readBytes(target.length))
  return target
}

export function read(name: string, header = readHeader()): Buffer {
  if (header.name !== name) throw new Error(`expected ${name}, received ${header.name}`)
  return readBytes(header.length)
}

export function begin(name: string, length: number): void {
  outgoing = { name, payload: new Uint8Array(length), written: 0 }
}

export function writeAll(bytes: Uint8Array): void {
  if (bytes.length === 0) return
  outgoing.payload.set(bytes, outgoing.written)
  outgoing.written += bytes.length
  if (outgoing.written === outgoing.payload.length) postMessage(outgoing, [outgoing.payload.buffer])
}

export function write(name: string, ...parts: Uint8Array[]): void {
  if (name === 'result') throttle()
  const payload = Buffer.concat(parts)
  postMessage({ name, payload }, [payload.buffer])
}

export function requestData(offset: number, target: Uint8Array, wanted: number = target.length): number {
  const request = Buffer.alloc(12)
  request.writeBigUInt64LE(BigInt(offset), 0)
  request.writeUInt32LE(wanted, 8)
  const waitingSince = performance.now()
  write('read', request)
  // The notification for the previous DATA can arrive late, and end a wait early.
  while (Atomics.wait(channel.cells, CELL.dataLength, 0) !== 'not-equal');
  busySince += performance.now() - waitingSince
  const length = Atomics.exchange(channel.cells, CELL.dataLength, 0) - 1
  target.set(channel.data.subarray(0, length))
  return length
}

/** Called between steps, which is also where a task is throttled and frozen. */
export function suspendRequested(): boolean {
  const { cells } = channel
  throttle()
  for (;;) {
    const freeze = Atomics.load(cells, CELL.freeze)
    if (freeze === 0) break
    write('frozen')
    Atomics.wait(cells, CELL.freeze, freeze)
  }
  busySince = performance.now()
  return Atomics.exchange(cells, CELL.suspend, 0) === 1
}

/** Sleeps in proportion to the time spent computing, to stay within the consent's CPU limit. */
function throttle(): void {
  const percent = Atomics.load(channel.cells, CELL.cpuPercent)
  if (percent < 100)
    Atomics.wait(channel.cells, CELL.suspend, 0, (performance.now() - busySince) * (100 / percent - 1))
}

/** Messages arrive without being asked for, and the node terminates the worker. */
export function listen(): void {}
export function waitForDeath(): void {}
