import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'

const MAGIC_64 = 0xfeedfacf
const HEADER_BYTES = 32
const LC_UUID = 0x1b

/**
 * Gives a macOS executable a UUID that is derived from its present one and from `name`, so builds stay reproducible. The
 * executable must be signed again afterwards.
 */
export function replaceMachOUuid(path: string, name: string): void {
  const program = readFileSync(path)
  const uuid = findUuid(program)
  if (uuid === undefined) throw new Error(`${path}: expected a Mach-O executable for one CPU, with a UUID`)
  createHash('sha256').update(name).update(uuid).digest().copy(uuid)
  writeFileSync(path, program)
}

function findUuid(program: Buffer): Buffer | undefined {
  if (program.length < HEADER_BYTES || program.readUInt32LE(0) !== MAGIC_64) return undefined
  // Each load command begins with its type and its size.
  let at = HEADER_BYTES
  for (let left = program.readUInt32LE(16); left > 0 && at + 24 <= program.length; left--) {
    if (program.readUInt32LE(at) === LC_UUID) return program.subarray(at + 8, at + 24)
    at += program.readUInt32LE(at + 4)
  }
  return undefined
}
