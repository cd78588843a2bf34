import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import { AskeeError, errorCode, orUndefined, systemRandom } from '@askee/core'
import {
  type AgentPaths,
  agentPaths,
  classifyFile,
  openSecrets,
  restoreKeyFiles,
} from '@askee/data-directory'
import { lockDirectory } from '@askee/store'
import { acceptDatabase, isDamage, replaceDatabase } from './damaged-databases.ts'
import { type RepairInit, repairData } from './repair.ts'
import { databasePaths } from './snapshot.ts'

/** Enough for the keys and each replaceable database. It ends the attempts on a disk that keeps failing. */
const MAX_RETRIES = 4
const REMEDY = 'To keep what can be read and continue: askee data repair'

/**
 * Calls `start`, after a repair if the owner has requested one. If damage fails the start, this restores keys from their copies
 * or rebuilds a replaceable database, and tries again. Other damage waits for the owner, who may prefer a backup.
 */
export async function startWithRepair<T>(init: RepairInit, start: () => Promise<T>): Promise<T> {
  const paths = agentPaths(init.dataDirectory, 'control.sock')
  if (existsSync(paths.repairRequested)) await repairData(init)
  for (let retries = 0; ; retries++) {
    try {
      const started = await start()
      orUndefined(() => rmSync(paths.repairNeeded, { force: true }))
      return started
    } catch (error) {
      if (!isDamage(error) && !/^(keys\/|agent\/keys-missing)/.test(errorCode(error) ?? '')) throw error
      const { code = 'store/damaged', details = {} } = error instanceof AskeeError ? error : {}
      if (retries < MAX_RETRIES && (await repairUnasked(init, paths, String(details.path)))) continue
      // Otherwise a passphrase or a token may be wrong.
      if (!isDamage(error) && !String(details.path).endsWith('.secret')) throw error
      orUndefined(() => writeFileSync(paths.repairNeeded, ''))
      const text = `${(error as Error).message.replace(/\.$/, '')}. ${REMEDY}`
      throw new AskeeError(code, text, details, { cause: error })
    }
  }
}

/** Returns whether anything was repaired. */
async function repairUnasked({ deviceKey }: RepairInit, paths: AgentPaths, failed: string): Promise<boolean> {
  const release = lockDirectory(paths.directory)
  try {
    if (restoreKeyFiles(paths)) return true
    const path = failed.replace(/-wal$/, '')
    const name = basename(path)
    const isDatabase = databasePaths(paths).some((database) => basename(database) === name)
    if (!isDatabase || classifyFile(name)?.class !== 'replaceable') return false
    const secrets = await openSecrets(deviceKey, paths, systemRandom)
    try {
      secrets.damage.add(path, 'rebuilt', replaceDatabase(secrets, path))
      acceptDatabase(secrets, path)
      return true
    } finally {
      await secrets.deviceKey.close()
    }
  } finally {
    release()
  }
}
