/** The worker thread of drill.ts: it restores one temporary copy and reports the result. */
import { rmSync } from 'node:fs'
import { parentPort, workerData } from 'node:worker_threads'
import { errorCode, errorText, systemRandom } from '@askee/core'
import { identityFromSeed } from '@askee/keys'
import {
  type BackupTarget,
  createBackupCipher,
  type FoundBackup,
  findDamagedPieces,
  findNewestBackup,
} from '../index.ts'
import type { RestoreDrillInput, RestoreDrillReport } from './drill.ts'
import { restoreFromBackup } from './restore.ts'
import { connectToBackupTargets } from './targets.ts'

const { seed, place, directory: dataDirectory } = workerData as RestoreDrillInput
const key = identityFromSeed(seed)
const sealing = createBackupCipher(key, systemRandom)

const report = async (): Promise<RestoreDrillReport> => {
  let found: FoundBackup | undefined
  const visited = await connectToBackupTargets([place], key)
  const answered = (problem: string | null, damaged: readonly string[] = []): RestoreDrillReport => ({
    backup: found?.generation.at ?? null,
    problem,
    damaged,
  })
  try {
    found = await findNewestBackup(visited.places, sealing)
    // The copy contains all keys, so its device key must not be written to disk beside it.
    const deviceKey = { provider: 'memory', key: systemRandom.bytes(32) } as const
    const init = { dataDirectory, deviceKey, key, places: [place] }
    await restoreFromBackup(found, init, 'read')
    return answered(null)
  } catch (error) {
    const isDamaged = ['recovery/damaged', 'recovery/nothing'].includes(errorCode(error) ?? '')
    // Find all damaged pieces, so that the next backup uploads them again.
    const damaged = isDamaged ? await damageOf(visited.places[0] as BackupTarget) : []
    if (damaged.length === 0) return answered(errorText(error))
    return answered(`${place} lost or changed ${damaged.length} of the pieces`, damaged)
  } finally {
    await visited.close()
  }
}

/**
 * Lists the damaged pieces on a backup target. Returns an empty list if the table of contents is unreadable. The next backup
 * writes a new table in that case.
 */
const damageOf = (from: BackupTarget): Promise<readonly string[]> =>
  findDamagedPieces(from, sealing).catch(() => [])

rmSync(dataDirectory, { recursive: true, force: true })
const answer = await report()
rmSync(dataDirectory, { recursive: true, force: true })
parentPort?.postMessage(answer)
