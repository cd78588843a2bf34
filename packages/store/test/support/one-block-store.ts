import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { AskeeError, systemClock, systemRandom } from '@askee/core'
import { openSoftwareDeviceKey } from '@askee/keys'
import { createBlockStore, openStoreKey } from '../../src/index.ts'
import { removeFolder } from './folder.ts'
import type { CorruptionOutcome, StoreSnapshot } from './hostile.ts'

/** Corrupts a block file and classifies the outcome. For speed, it opens only the block store. */
export interface BlockCorruptionTester {
  /**
   * Flips one bit and classifies the outcome.
   * @param file relative to the snapshot's directory
   */
  judge(file: string, at: number): Promise<CorruptionOutcome>
}

export async function createBlockCorruptionTester(
  stored: StoreSnapshot,
  work: string,
): Promise<BlockCorruptionTester> {
  const random = systemRandom
  const deviceKey = await openSoftwareDeviceKey({ path: stored.device, random })
  const key = await openStoreKey({ deviceKey, random }, { path: join(stored.directory, 'store-key') })
  const { blocks: expected } = stored.contents as { blocks: string[] }
  const restore = async (): Promise<void> => {
    await removeFolder(work)
    cpSync(join(stored.directory, 'blocks'), join(work, 'blocks'), { recursive: true })
  }

  return {
    async judge(file, at) {
      await restore()
      const bytes = readFileSync(join(work, file))
      bytes[at] = (bytes[at] as number) ^ (1 << (at % 8))
      writeFileSync(join(work, file), bytes)
      const reports: AskeeError[] = []
      try {
        const blocks = await createBlockStore(
          { clock: systemClock },
          {
            directory: join(work, 'blocks'),
            maxBytes: 2 ** 30,
            sealing: { key, random },
            onDamaged: (error) => void reports.push(error),
          },
        )
        for (const [i, digest] of stored.digests.entries()) {
          const block = await blocks.get(digest)
          if (block !== undefined && Buffer.from(block).toString('base64') !== expected[i]) {
            return { kind: 'failed', text: 'a wrong block' }
          }
        }
        const [report] = reports
        if (report !== undefined) return { kind: 'named', code: report.code, text: report.message }
        return { kind: 'whole' }
      } catch (error) {
        if (error instanceof AskeeError) return { kind: 'named', code: error.code, text: error.message }
        return { kind: 'failed', text: `not named: ${error}` }
      }
    },
  }
}
