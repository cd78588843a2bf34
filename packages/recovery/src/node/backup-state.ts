import { AskeeError, type Random, shellQuote, type Timestamp, toHex } from '@askee/core'
import { type NodeContext, openStateFile, type StateFile } from '@askee/data-directory'
import { z } from 'zod'
import { dataDirectoryIdentitySchema } from '../generation.ts'

export const MAX_BACKUP_TARGETS = 16

const time = z.number().min(0)
const targetStateSchema = z.strictObject({
  place: z.string().max(4096),
  /** When the target was added. */
  since: time,
  /** The last known backup on the target. */
  last: z.strictObject({ at: time, bytes: z.number(), sent: z.number() }).nullable(),
  /** Why the last backup to the target failed, or null. */
  problem: z.string().nullable(),
  /** The last restore drill from the target. */
  drill: z.strictObject({ at: time, problem: z.string().nullable() }).nullable(),
})
const backupStateSchema = z.strictObject({
  machine: dataDirectoryIdentitySchema,
  /** The time at which this agent was restored on another computer, or null if that has not happened. */
  superseded: time.nullable(),
  places: z.array(targetStateSchema).max(MAX_BACKUP_TARGETS),
})

export type BackupTargetState = z.output<typeof targetStateSchema>
export type BackupState = z.output<typeof backupStateSchema>

export type StateFileContext = Pick<NodeContext, 'paths' | 'secrets' | 'random' | 'logger'>

/** The state file of this machine's backups. */
export function openBackupStateFile(base: StateFileContext): StateFile<BackupState> {
  return openStateFile(base, 'backups', backupStateSchema)
}

/** Reads a state file. Returns undefined if it is missing or damaged. */
export function readIfIntact<T>(file: StateFile<T>): T | undefined {
  const stored = file.read()
  return stored === 'damaged' ? undefined : stored
}

/** The state of a data directory that was created or restored at `since`. */
export function initialBackupState(random: Random, since: Timestamp): BackupState {
  return { machine: { id: toHex(random.bytes(16)), since }, superseded: null, places: [] }
}

export function initialTargetState(place: string, since: Timestamp): BackupTargetState {
  return { place, since, last: null, problem: null, drill: null }
}

/** Creates the error that an agent reports while it waits to learn whether its standby has taken over. */
export function waitingForLeaseError(directory: string): AskeeError {
  return new AskeeError(
    'agent/waits',
    `A standby is appointed: this computer waits until it is sure that the standby did not take over. That takes a few minutes and needs access to the backup places. If no standby runs: askee recovery dismiss --alone --data ${shellQuote(directory)}`,
    { directory },
  )
}

/** Creates the error that an agent reports when its node was restored on another machine. */
export function supersededDataDirectoryError(directory: string, since: Timestamp): AskeeError {
  return new AskeeError(
    'agent/superseded',
    `The agent of ${directory} was restored on another computer at ${new Date(since).toISOString()} and now belongs there. An agent never runs on two computers. To move it back here, stop that agent and restore the newest backup into another folder: askee recovery restore`,
    { directory, since },
  )
}
