/** Second copies of the files without which nothing else can be read: the keys and the generations file. */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { bytesEqual } from '@askee/core'
import {
  eraseSecondCopy,
  readIfReadable,
  readSecondCopy,
  refreshSecondCopy,
  writeDurably,
} from '@askee/store'
import { DamageReport } from './damage-report.ts'
import { mainFileOf } from './layout.ts'
import type { AgentPaths } from './paths.ts'

function listKeyFiles({ deviceKey, passphraseKey, storeKey, secrets, generations }: AgentPaths): string[] {
  const names = new Set((existsSync(secrets) ? readdirSync(secrets) : []).map(mainFileOf))
  const wrapped = [...names].filter((name) => name.endsWith('.secret')).map((name) => join(secrets, name))
  return [deviceKey, passphraseKey, storeKey, generations, ...wrapped]
}

/** Makes the copies equal to the files. Call it only after the files were verified. */
export function refreshKeyCopies(paths: AgentPaths): void {
  for (const path of listKeyFiles(paths)) {
    const bytes = readIfReadable(path)
    if (bytes !== undefined) refreshSecondCopy(path, bytes)
    else if (!existsSync(path)) eraseSecondCopy(path)
  }
}

/**
 * Replaces each file that differs from its intact copy. The next unlock authenticates the result and checks it for a rollback.
 * @returns whether any file was replaced
 */
export function restoreKeyFiles(paths: AgentPaths): boolean {
  const report = new DamageReport(paths)
  let hasRestored = false
  for (const path of listKeyFiles(paths)) {
    const [found, copy] = [readIfReadable(path), readSecondCopy(path)]
    if (copy === undefined || (found !== undefined && bytesEqual(found, copy))) continue
    report.setAside(path)
    writeDurably(path, copy)
    report.add(path, 'restored')
    hasRestored = true
  }
  return hasRestored
}
