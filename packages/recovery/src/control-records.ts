import { AskeeError, decode, encode, type Milliseconds, type Timestamp, toHex } from '@askee/core'
import { z } from 'zod'
import { type BackupCipher, PIECE_BYTES } from './sealing.ts'
import { type BackupTarget, FAILOVER_RECORD_NAMES } from './target.ts'

const MAX_LEASE: Milliseconds = 3_600_000
const machine = z.strictObject({ id: z.string().max(64), since: z.number().min(0) })

/** The failover settings that the primary and its standbys share. They stay fixed until the user dismisses the standby. */
export const appointmentSchema = z.strictObject({
  id: z.string().max(64),
  /** Time of the appointment, by the primary's clock. */
  at: z.number().min(0),
  lease: z.number().positive().max(MAX_LEASE),
  /** The primary's names for the backup targets. Lease records identify a target by its index in this list. */
  places: z.array(z.string().max(4096)).min(1).max(16),
})
export type FailoverAppointment = z.output<typeof appointmentSchema>

const leaseRecordSchema = z.strictObject({
  appointment: appointmentSchema,
  /**
   * The index in `appointment.places` of the backup target that stores this record. The index keeps a target that is reachable
   * under two names from being counted twice.
   */
  at: z.int().min(0),
  machine,
  /** True if the primary wrote this record, false if a machine that is trying to become the primary wrote it. */
  isNode: z.boolean(),
})
/** The lease record on a backup target, which each writer overwrites. `lease.ts` explains the algorithm. */
export type LeaseRecord = z.output<typeof leaseRecordSchema>

const dismissalSchema = z.strictObject({ appointment: z.string().max(64) })
const heartbeatSchema = z.strictObject({ name: z.string().max(255), at: z.number().min(0) })
/** The last heartbeat of a standby. */
export interface StandbyHeartbeat {
  readonly name: string
  readonly at: Timestamp
}

/** A lease record as read from a backup target. `mark` is a fingerprint that changes with every write. */
export interface StoredLeaseRecord {
  /** The decoded record. Undefined if it is unreadable, for example after two simultaneous writes. */
  readonly word: LeaseRecord | undefined
  readonly mark: string
  /** ID of the most recently dismissed appointment. */
  readonly dismissed: string | undefined
}

/**
 * Writes a lease record.
 * @returns its fingerprint
 * @throws AskeeError `recovery/place`
 */
export async function writeLeaseRecord(
  target: BackupTarget,
  sealing: BackupCipher,
  word: LeaseRecord,
): Promise<string> {
  return write(target, sealing, FAILOVER_RECORD_NAMES.word, word)
}

/**
 * Reads a target's lease record.
 * @returns undefined if there is none
 * @throws AskeeError `recovery/place`
 */
export async function readLeaseRecord(
  target: BackupTarget,
  sealing: BackupCipher,
): Promise<StoredLeaseRecord | undefined> {
  const object = await target.get(FAILOVER_RECORD_NAMES.word)
  if (object === undefined) return undefined
  const word = await open(sealing, FAILOVER_RECORD_NAMES.word, object, leaseRecordSchema)
  const dismissal = await find(target, sealing, FAILOVER_RECORD_NAMES.dismissal, dismissalSchema)
  return { word, mark: fingerprintOf(object), dismissed: dismissal?.appointment }
}

/** Records on a backup target that the user has ended the appointment `id`, so that no standby takes over under it. */
export async function writeStandbyDismissal(
  target: BackupTarget,
  sealing: BackupCipher,
  id: string,
): Promise<void> {
  await write(target, sealing, FAILOVER_RECORD_NAMES.dismissal, { appointment: id })
}

export async function writeHeartbeat(
  target: BackupTarget,
  sealing: BackupCipher,
  presence: StandbyHeartbeat,
): Promise<void> {
  await write(target, sealing, FAILOVER_RECORD_NAMES.presence, presence)
}

export async function readHeartbeat(
  target: BackupTarget,
  sealing: BackupCipher,
): Promise<StandbyHeartbeat | undefined> {
  return find(target, sealing, FAILOVER_RECORD_NAMES.presence, heartbeatSchema)
}

async function write(
  target: BackupTarget,
  sealing: BackupCipher,
  name: string,
  value: object,
): Promise<string> {
  const object = await sealing.seal(name, encode(value))
  await target.put(name, object)
  return fingerprintOf(object)
}

async function find<S extends z.ZodType>(
  target: BackupTarget,
  sealing: BackupCipher,
  name: string,
  schema: S,
): Promise<z.output<S> | undefined> {
  const object = await target.get(name)
  return object === undefined ? undefined : open(sealing, name, object, schema)
}

/**
 * Decrypts and parses a failover record. Returns undefined if it was encrypted with another key or written by a newer version.
 */
async function open<S extends z.ZodType>(
  sealing: BackupCipher,
  name: string,
  object: Uint8Array,
  schema: S,
): Promise<z.output<S> | undefined> {
  try {
    return decode(await sealing.open(name, object), schema, PIECE_BYTES)
  } catch (error) {
    if (error instanceof AskeeError) return undefined
    throw error
  }
}

/** Returns a fingerprint that differs for every write: the end of the ciphertext, which holds the authentication tag. */
function fingerprintOf(object: Uint8Array): string {
  return toHex(object.subarray(-32))
}
