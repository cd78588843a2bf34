import { type Digest, digestOf, systemClock, systemTimers } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { MIB } from '@askee/core/units'
import { describe, expect, it } from 'vitest'
import { CheckpointStore, type StoredCheckpoint } from '../src/checkpoints/checkpoint-store.ts'

/** Random bytes give short chunks, and constant bytes the longest. */
const checkpoint = Buffer.concat([seededRandom(1).bytes(3 * MIB), Buffer.alloc(7 * MIB, 1)])
const permit = { consent: 'c' } as never

async function* inParts(size: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < checkpoint.byteLength; at += size) yield checkpoint.subarray(at, at + size)
}

function createStore(maxBlocks = 100) {
  const disk = new Map<Digest, Uint8Array>()
  const gated = {
    async keep(_permit: unknown, _lease: unknown, bytes: Uint8Array) {
      if (disk.size >= maxBlocks) throw new Error('the disk is full')
      disk.set(digestOf(bytes), bytes)
      return () => {}
    },
    discard: (_consent: string, digest: Digest) => disk.delete(digest),
    kept: async (_permit: unknown, digest: Digest) => disk.get(digest),
  }
  const store = new CheckpointStore({ gated: gated as never, clock: systemClock, timers: systemTimers })
  const spool = (parts: AsyncIterable<Uint8Array>) =>
    store.spool(permit, parts, checkpoint.byteLength, () => false)
  return { disk, store, spool }
}

const whole = await createStore().store.write(permit, checkpoint, () => false)

describe('a checkpoint that is stored while it arrives', () => {
  it.each([4099, 4 * MIB, 9 * MIB])(
    'WSM-7 has the index that other replicas compute (parts of %i bytes)',
    async (size) => {
      const stored = (await createStore().spool(inParts(size))) as StoredCheckpoint
      expect(stored.index).toBe(whole.index)
      expect(checkpoint.equals(Buffer.concat(await Array.fromAsync(stored.read())))).toBe(true)
    },
  )

  it.each([0, 2, whole.chunks.length])(
    'WSM-7 stays in memory if the disk is full after %i blocks',
    async (blocks) => {
      const { disk, spool } = createStore(blocks)
      expect(checkpoint.equals((await spool(inParts(65_536))) as Uint8Array)).toBe(true)
      expect(disk.size).toBe(0)
    },
  )

  it('WSM-7 is deleted if its task ends first', async () => {
    const { disk, spool } = createStore()
    async function* cut(): AsyncGenerator<Uint8Array> {
      yield checkpoint.subarray(0, 6 * MIB)
      expect(disk.size).toBeGreaterThan(0)
      throw new Error('killed')
    }
    await expect(spool(cut())).rejects.toThrow('killed')
    expect(disk.size).toBe(0)
  })
})
