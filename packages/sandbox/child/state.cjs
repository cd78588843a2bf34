'use strict'
/** Saves and restores a stepwise task's state in the format of FRAMES.md. The parent validates incoming state. */
const pipes = require('./pipes.cjs')

const PAGE_BYTES = 65536
const BLOCK_BYTES = 4096
const ZERO_BLOCK = Buffer.alloc(BLOCK_BYTES)

/** Encodes the fuel used and the task's globals, as the 64-bit words that the determinism pass exposes. */
function encodeScalars(exports, fuelUsed) {
  const words = exports.askee_state_words.value
  const bytes = Buffer.alloc(12 + 8 * words)
  bytes.writeBigUInt64LE(fuelUsed, 0)
  bytes.writeUInt32LE(words, 8)
  for (let index = 0; index < words; index++) {
    bytes.writeBigInt64LE(exports.askee_state_get(index), 12 + 8 * index)
  }
  return bytes
}

/** Alternating runs of zero blocks and others, as pairs of counts. */
function findRuns(memory) {
  const runs = []
  let offset = 0
  const runLength = (isZero) => {
    const start = offset
    while (offset < memory.length) {
      const block = memory.subarray(offset, offset + BLOCK_BYTES)
      if ((Buffer.compare(block, ZERO_BLOCK) === 0) !== isZero) break
      offset += BLOCK_BYTES
    }
    return (offset - start) / BLOCK_BYTES
  }
  while (offset < memory.length) runs.push({ zeros: runLength(true), data: runLength(false) })
  return runs
}

function lengthOf(parts) {
  return parts.reduce((sum, part) => sum + part.length, 0)
}

/** Sends CHECKPOINT. @returns false, and sends nothing, when the state is over the cap */
function writeState(exports, host, fuelUsed) {
  const memory = new Uint8Array(exports.memory.buffer)
  const output = host.output()
  const outputLength = Buffer.alloc(4)
  outputLength.writeUInt32LE(lengthOf(output), 0)
  const pages = Buffer.alloc(4)
  pages.writeUInt32LE(memory.length / PAGE_BYTES, 0)
  const start = [encodeScalars(exports, fuelUsed), outputLength, ...output, pages]
  const runs = findRuns(memory)
  const length = runs.reduce((sum, run) => sum + 8 + run.data * BLOCK_BYTES, lengthOf(start))
  if (length > pipes.CAPS.checkpoint) return false

  pipes.begin('checkpoint', length)
  for (const part of start) pipes.writeAll(part)
  let offset = 0
  for (const { zeros, data } of runs) {
    const pair = Buffer.alloc(8)
    pair.writeUInt32LE(zeros, 0)
    pair.writeUInt32LE(data, 4)
    pipes.writeAll(pair)
    offset += zeros * BLOCK_BYTES
    pipes.writeAll(memory.subarray(offset, offset + data * BLOCK_BYTES))
    offset += data * BLOCK_BYTES
  }
  return true
}

/**
 * Reads the CHECKPOINT payload directly into a fresh instance, because the memory limit does not allow a second copy.
 *
 * @returns null on success, or the reason why the state does not fit on this machine
 */
function restoreState(task, exports, host) {
  const readU32 = () => pipes.readBytes(4).readUInt32LE(0)
  exports.askee_fuel.value = task.fuel - pipes.readBytes(8).readBigUInt64LE(0)
  const words = pipes.readBytes(8 * readU32())
  for (let at = 0; at < words.length; at += 8) exports.askee_state_set(at / 8, words.readBigInt64LE(at))
  host.setOutput(pipes.readBytes(readU32()))

  const initialBytes = exports.memory.buffer.byteLength
  const missing = readU32() - initialBytes / PAGE_BYTES
  try {
    exports.memory.grow(missing)
  } catch (error) {
    return String(error)
  }
  const memory = new Uint8Array(exports.memory.buffer)
  for (let at = 0; at < memory.length;) {
    const start = at + readU32() * BLOCK_BYTES
    const end = start + readU32() * BLOCK_BYTES
    // Only the initial memory can hold data segments. Writing zeros anywhere else would make unused pages resident.
    for (; at < Math.min(start, initialBytes); at += BLOCK_BYTES) {
      const block = memory.subarray(at, at + BLOCK_BYTES)
      if (Buffer.compare(block, ZERO_BLOCK) !== 0) block.fill(0)
    }
    pipes.fill(memory.subarray(start, end))
    at = end
  }
  return null
}

module.exports = { restoreState, writeState }
