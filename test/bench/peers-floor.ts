/** The CPU time that a task's data costs in hashes and ciphers alone, without any I/O. */
import { createCipheriv, createHash, randomBytes } from 'node:crypto'
import { formatFigure, type ProgressLogger } from './measure.ts'

const PIECE = randomBytes(64 * 1024)
const MEASURED_PIECES = 2000

/** How often a task's input and its output pass through each primitive. */
const PASSES = {
  sha256: { input: 3, output: 3 },
  'aes-256-gcm': { input: 3, output: 4 },
  'chacha20-poly1305': { input: 2, output: 2 },
}

/** Returns the seconds for one task. */
export function measureCryptographicFloor(
  inputBytes: number,
  outputBytes: number,
  log: ProgressLogger,
): number {
  let total = 0
  for (const [name, { input, output }] of Object.entries(PASSES)) {
    const state =
      name === 'sha256' ? createHash(name) : createCipheriv(name, randomBytes(32), randomBytes(12))
    const before = process.threadCpuUsage()
    for (let i = 0; i < MEASURED_PIECES; i++) state.update(PIECE)
    // The system time is for the memory of the results, which is no cost of the primitive.
    const bytesPerSecond = (MEASURED_PIECES * PIECE.byteLength * 1e6) / process.threadCpuUsage(before).user
    const seconds = (input * inputBytes + output * outputBytes) / bytesPerSecond
    log(
      `M-31: ${name} alone: ${formatFigure(bytesPerSecond / 1e6)} MB/s, ${formatFigure(1000 * seconds)} ms for each task`,
    )
    total += seconds
  }
  return total
}
