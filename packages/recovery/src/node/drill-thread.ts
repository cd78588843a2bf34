/** The worker thread of drill.ts: it restores one temporary copy and reports the result. */
import { rmSync } from 'node:fs'
import { parentPort, workerData } from 'node:worker_threads'
import { errorCode, errorText, systemRandom } from '@askee/core'
import { identityFromSeed } from '@askee/keys'
import { type FoundBackup, findDamagedPieces, findNewestBackup } from '../read.ts'
import { createBackupCipher } from '../sealing.ts'
import type { BackupTarget } from '../target.ts'
import type { RestoreDrillInput, RestoreDrillReport } from './drill.ts'
import { restoreFromBackup } from './restore.ts'
import { withBackupTargets } from './targets.ts'

const { seed, place, directory: dataDirectory } = workerData as RestoreDrillInput
const key = identityFromSeed(seed)
const sealing = createBackupCipher(key, systemRandom)

async function drill(targets: readonly BackupTarget[]): Promise<RestoreDrillReport> {
  let found: FoundBackup | undefined
  try {
    found = await findNewestBackup(targets, sealing)
    // The copy contains all keys, so its device key must not be written to disk beside it.
    const deviceKey = { provider: 'memory', key: systemRandom.bytes(32) } as const
    await restoreFromBackup(found, { dataDirectory, deviceKey, key, places: [place] }, 'read')
    return { backup: found.generation.at, problem: null, damaged: [] }
  } catch (error) {
    const isDamaged = ['recovery/damaged', 'recovery/nothing'].includes(errorCode(error) ?? '')
    // Find all damaged pieces, so that the next backup uploads them again. If the table of contents is unreadable, none are
    // reported, and the next backup writes a new table.
    const damaged = isDamaged
      ? await findDamagedPieces(targets[0] as BackupTarget, sealing).catch(() => [])
      : []
    const problem =
      damaged.length === 0 ? errorText(error) : `${place} lost or changed ${damaged.length} of the pieces`
    return { backup: found?.generation.at ?? null, problem, damaged }
  }
}

rmSync(dataDirectory, { recursive: true, force: true })
const report = await withBackupTargets([place], key, drill)
rmSync(dataDirectory, { recursive: true, force: true })
parentPort?.postMessage(report)
