import { AskeeError } from '@askee/core'

/** Storage for backups: named, encrypted objects that the storage itself cannot read. */
export interface BackupTarget {
  /** The display name: a folder path, or the ID or address of a node. */
  readonly name: string
  /**
   * Lists all pieces and generations.
   * @throws AskeeError `recovery/place` if the target is unreachable
   */
  list(): Promise<ReadonlySet<string>>
  /** Lists only the generations, which is fast for a backup of any size. */
  generations(): Promise<ReadonlySet<string>>
  /** Reads an object. Returns undefined if it does not exist. */
  get(name: string): Promise<Uint8Array | undefined>
  /** Stores an object durably, replacing any of the same name. */
  put(name: string, bytes: Uint8Array): Promise<void>
  remove(names: readonly string[]): Promise<void>
  /** Whether the node that owns the backups is currently connected to the peer that hosts them. Always false for a folder. */
  seesOwner(): Promise<boolean>
}

/** Matches the name of a piece, which is a keyed hash of its content. Generations are named by their creation time. */
export const PIECE_NAME_PATTERN = /^[0-9a-f]{64}$/
const GENERATION_NAME = /^generation-(\d{15})$/

/** Object names of the failover records (`control-records.ts`). These records are part of no backup, and listings omit them. */
export const FAILOVER_RECORD_NAMES = { word: 'word', dismissal: 'dismissal', presence: 'presence' } as const

export function isFailoverRecordName(name: string): boolean {
  return Object.values<string>(FAILOVER_RECORD_NAMES).includes(name)
}

/** Whether this is the name of a piece or a generation. */
export function isBackupObjectName(name: string): boolean {
  return PIECE_NAME_PATTERN.test(name) || GENERATION_NAME.test(name)
}

export function generationName(at: number): string {
  return `generation-${String(at).padStart(15, '0')}`
}

/** The creation time in a generation's name, or undefined for any other name. */
export function parseGenerationTime(name: string): number | undefined {
  const digits = GENERATION_NAME.exec(name)?.[1]
  return digits === undefined ? undefined : Number(digits)
}

export function backupTargetError(place: string, why: string, cause?: unknown): AskeeError {
  return new AskeeError('recovery/place', `${place} ${why}`, { place }, { cause })
}
