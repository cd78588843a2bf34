import {
  decodeChunkIndex,
  encodeChunkIndex,
  joinCheckpoint,
  MAX_CHUNK_BYTES,
  splitCheckpoint,
} from '@askee/compute-protocol/checkpoint-index'
import { digestOf, errorCode } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { planNextCheckpoint } from '../src/checkpoints/checkpoint-policy.ts'

const MIB = 1024 * 1024
const random = seededRandom(3)
const memory = random.bytes(12 * MIB)

function chunksOf(checkpoint: Uint8Array) {
  return [...splitCheckpoint(checkpoint)].map((view) => ({
    digest: digestOf(view),
    bytes: view.byteLength,
    view,
  }))
}

describe('checkpoint chunking', () => {
  const chunks = chunksOf(memory)

  it('WSM-5 reassembles the original checkpoint only if every chunk is present', async () => {
    const index = decodeChunkIndex(encodeChunkIndex(chunks))
    const find = (digest: string) => chunks.find((chunk) => chunk.digest === digest)?.view
    expect(digestOf(await joinCheckpoint(index, async ({ digest }) => find(digest)))).toBe(digestOf(memory))
    await expect(joinCheckpoint(index, async () => undefined)).rejects.toMatchObject({
      code: 'compute/checkpoint',
    })
  })

  it('WSM-5 keeps chunks unchanged when bytes are inserted before them', () => {
    const moved = chunksOf(Buffer.concat([random.bytes(4096), memory])).map(({ digest }) => digest)
    expect(chunks.length).toBeGreaterThan(6)
    expect(chunks.filter(({ digest }) => !moved.includes(digest))).toHaveLength(1)
  })

  it('WSM-5 limits the chunk size even when all bytes are equal', () => {
    const sizes = [...splitCheckpoint(new Uint8Array(9 * MIB).fill(1))].map(({ byteLength }) => byteLength)
    expect(sizes).toEqual([MAX_CHUNK_BYTES, MAX_CHUNK_BYTES, MIB])
  })

  it('NET-5 decodes a valid chunk index, and rejects one of invalid length with an error code', () => {
    for (let length = 0; length < 200; length++) {
      const bytes = random.bytes(length)
      let outcome: unknown
      try {
        outcome = encodeChunkIndex(decodeChunkIndex(bytes))
      } catch (error) {
        outcome = errorCode(error)
      }
      expect(outcome).toEqual(length > 0 && length % 36 === 0 ? bytes : 'compute/checkpoint')
    }
  })
})

it('WSM-5 schedules checkpoints at fixed multiples of fuel, further apart for large checkpoints', () => {
  const policy = { checkpointFuel: 100n, checkpointPeriod: 50 }
  expect(planNextCheckpoint(policy)).toEqual({ stopAt: 100n, period: 50 })
  expect(planNextCheckpoint(policy, { fuel: 200n, bytes: MIB })).toEqual({ stopAt: 300n, period: 50 })
  expect(planNextCheckpoint(policy, { fuel: 430n, bytes: 100 * MIB })).toEqual({ stopAt: 600n, period: 100 })
  expect(planNextCheckpoint(policy, { fuel: 430n, bytes: 2000 * MIB })).toEqual({ stopAt: 800n, period: 100 })
})
