import { createHash } from 'node:crypto'
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { behaviorMonitorStateSchema, telemetryFileStateSchema } from '@askee/behavior/monitor'
import { AskeeError, shellQuote, toFileError } from '@askee/core'
import { writeDurably } from '@askee/store'
import envPaths from 'env-paths'
import { z } from 'zod'
import { normalizePath } from '../../paths.ts'

/** What persists between runs: how far each telemetry file was read, and each source's learned normal behavior. */
const stateSchema = z.object({
  version: z.literal(1),
  files: z.array(telemetryFileStateSchema),
  monitor: behaviorMonitorStateSchema,
})
export type TelemetryWatchState = z.output<typeof stateSchema>

/** The state file that is used without `--state`; each folder has its own. */
export function defaultWatchStatePath(folder: string): string {
  const logs = normalizePath(envPaths('askee', { suffix: '' }).log)
  const pathFor = (absolute: string): string =>
    join(logs, 'monitor', `${createHash('sha256').update(absolute).digest('hex').slice(0, 16)}.json`)
  // Earlier versions did not resolve symbolic links.
  const legacy = pathFor(resolve(folder))
  return existsSync(legacy) || !existsSync(folder) ? legacy : pathFor(realpathSync(folder))
}

/**
 * @returns undefined if the file does not exist yet
 * @throws AskeeError `monitor/state` if it is not a valid state file, `file/*` if it cannot be read
 */
export function readWatchState(path: string): TelemetryWatchState | undefined {
  let text: string
  try {
    text = readFileSync(path, 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw toFileError(error, path) ?? error
  }
  try {
    return stateSchema.parse(JSON.parse(text))
  } catch (cause) {
    throw new AskeeError(
      'monitor/state',
      `${path} is damaged, or was not written by this command. Delete it to start again: rm ${shellQuote(path)}`,
      {},
      { cause },
    )
  }
}

/** @throws AskeeError `file/*` */
export function writeWatchState(path: string, state: TelemetryWatchState): void {
  writeDurably(path, new TextEncoder().encode(JSON.stringify(state)))
}
