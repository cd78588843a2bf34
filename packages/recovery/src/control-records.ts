import { AskeeError, decode, encode, type Milliseconds, type Timestamp, toHex } from '@askee/core'
import { z } from 'zod'
import { type BackupSealing, PIECE_BYTES } from './sealing.ts'
import { type BackupTarget, CONTROL_RECORDS } from './target.ts'

const MAX_LEASE: Milliseconds = 3_600_000
const machine = z.strictObject({ id: z.string().max(64), since: z.number().min(0) })

/** The failover settings shared by the primary and its standbys, fixed from the appointment until the dismissal. */
export const appointmentSchema = z.strictObject({
  id: z.string().max(64),
  /** Time of the appointment, by the primary's clock. */
  at: z.number().min(0),
  lease: z.number().positive().max(MAX_LEASE),
  /** The primary's names for the backup targets. A target's index is its position here. */
  places: z.array(z.string().max(4096)).min(1).max(16),
})
export type Appointment = z.output<typeof appointmentSchema>

const leaseRecordSchema = z.strictObject({
  appointment: appointmentSchema,
  /** The index of the target that stores this record, so that no target is counted twice. */
  at: z.int().min(0),
  machine,
  /** True if the writer is the primary, false if it only claims the lease. */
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

/** A lease record as read from a target, with its fingerprint in `mark`. */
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
  sealing: BackupSealing,
  word: LeaseRecord,
): Promise<string> {
  return write(target, sealing, CONTROL_RECORDS.word, word)
}

/**
 * Reads a target's lease record.
 * @returns undefined if there is none
 * @throws AskeeError `recovery/place`
 */
export async function readLeaseRecord(
  target: BackupTarget,
  sealing: BackupSealing,
): Promise<StoredLeaseRecord | undefined> {
  const object = await target.get(CONTROL_RECORDS.word)
  if (object === undefined) return undefined
  const word = await open(sealing, CONTROL_RECORDS.word, object, leaseRecordSchema)
  const dismissal = await find(target, sealing, CONTROL_RECORDS.dismissal, dismissalSchema)
  return { word, mark: fingerprintOf(object), dismissed: dismissal?.appointment }
}

/** Records a dismissal, after which no standby takes over under that appointment. */
export async function writeDismissal(
  target: BackupTarget,
  sealing: BackupSealing,
  id: string,
): Promise<void> {
  await write(target, sealing, CONTROL_RECORDS.dismissal, { appointment: id })
}

export async function writeHeartbeat(
  target: BackupTarget,
  sealing: BackupSealing,
  presence: StandbyHeartbeat,
): Promise<void> {
  await write(target, sealing, CONTROL_RECORDS.presence, presence)
}

export async function readHeartbeat(
  target: BackupTarget,
  sealing: BackupSealing,
): Promise<StandbyHeartbeat | undefined> {
  return find(target, sealing, CONTROL_RECORDS.presence, heartbeatSchema)
}

async function write(
  target: BackupTarget,
  sealing: BackupSealing,
  name: string,
  value: object,
): Promise<string> {
  const object = await sealing.seal(name, encode(value))
  await target.put(name, object)
  return fingerprintOf(object)
}

async function find<S extends z.ZodType>(
  target: BackupTarget,
  sealing: BackupSealing,
  name: string,
  schema: S,
): Promise<z.output<S> | undefined> {
  const object = await target.get(name)
  return object === undefined ? undefined : open(sealing, name, object, schema)
}

/** Decrypts and parses a control record. Returns undefined if it has another key or comes from a newer version. */
async function open<S extends z.ZodType>(
  sealing: BackupSealing,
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

/** Returns the end of the ciphertext, which includes the authentication tag and so differs for every write. */
function fingerprintOf(object: Uint8Array): string {
  return toHex(object.subarray(-32))
}
