import { concat } from '@askee/core'
import type { Prng } from './prng.ts'

/** Returns a copy of `bytes` with one to four mutations: changed bits or bytes, deletions, insertions or copied blocks. */
export function mutateBytes(bytes: Uint8Array, random: Prng): Uint8Array {
  let out: Uint8Array = bytes.slice()
  const times = 1 + random.below(4)
  for (let index = 0; index < times; index++) out = mutateOnce(out, random)
  return out
}

const SIGNIFICANT_BYTES = [
  0x00, 0x01, 0x0b, 0x40, 0x7f, 0x7b, 0x70, 0x80, 0xff, 0xfc, 0xfd, 0xfe, 0xfb, 0x05, 0x03, 0x0f,
]

function mutateOnce(bytes: Uint8Array, random: Prng): Uint8Array {
  if (bytes.length < 9) return Uint8Array.of(random.below(256))
  // Most mutations spare the header, because a module that fails at byte 4 tests little.
  const at = random.chance(95) ? 8 + random.below(bytes.length - 8) : random.below(bytes.length)
  const choice = random.below(8)
  if (choice <= 1) return bytes.with(at, (bytes[at] as number) ^ (1 << random.below(8)))
  if (choice === 2) return bytes.with(at, random.below(256))
  if (choice === 3) return bytes.with(at, random.pick(SIGNIFICANT_BYTES))
  if (choice === 4) return bytes.slice(0, at)
  const length = 1 + random.below(Math.min(8, bytes.length - at))
  if (choice === 5) return concat(bytes.subarray(0, at), bytes.subarray(at + length))
  if (choice === 6) return concat(bytes.subarray(0, at + length), bytes.subarray(at))
  const source = random.below(bytes.length - length + 1)
  return bytes.copyWithin(at, source, source + length)
}
