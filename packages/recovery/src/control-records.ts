import { AskeeError, decode, encode, type Milliseconds, toHex } from '@askee/core'
import { z } from 'zod'
import { dataDirectoryIdentitySchema } from './generation.ts'
import { type BackupCipher, PIECE_BYTES } from './sealing.ts'
import { type BackupTarget, FAILOVER_RECORD_NAMES } from './target.ts'

const MAX_LEASE: Milliseconds = 3_600_000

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
  /** The index in `appointment.places` of the target that stores this record, so that a target with two names counts once. */
  at: z.int().min(0),
  machine: dataDirectoryIdentitySchema,
  /** True if the primary wrote this record, false if a machine that is trying to become the primary wrote it. */
  isNode: z.boolean(),
})
/** The lease record on a backup target, which each writer overwrites. `lease.ts` explains the algorithm. */
export type LeaseRecord = z.output<typeof leaseRecordSchema>

const dismissalSchema = z.strictObject({ appointment: z.string().max(64) })
const heartbeatSchema = z.strictObject({ name: z.string().max(255), at: z.number().min(0) })
/** The last heartbeat of a standby. */
export type StandbyHeartbeat = Readonly<z.output<typeof heartbeatSchema>>

/** A lease record as read from a backup target. `mark` is a fingerprint that changes with every write. */
export interface StoredLeaseRecord {
  /** The decoded record. Undefined if it is unreadable, for example after two simultaneous writes. */
  readonly word: LeaseRecord | undefined
  readonly mark: string
  /** ID of the most recently dismissed appointment. */
  readonly dismissed: string | undefined
}

/**
 * Writes a lease record and returns its fingerprint.
 * @throws AskeeError `recovery/place`
 */
export function writeLeaseRecord(
  target: BackupTarget,
  cipher: BackupCipher,
  record: LeaseRecord,
): Promise<string> {
  return write(target, cipher, FAILOVER_RECORD_NAMES.word, record)
}

/**
 * Reads a target's lease record, if it has one.
 * @throws AskeeError `recovery/place`
 */
export async function readLeaseRecord(
  target: BackupTarget,
  cipher: BackupCipher,
): Promise<StoredLeaseRecord | undefined> {
  const lease = await read(target, cipher, FAILOVER_RECORD_NAMES.word, leaseRecordSchema)
  if (lease === undefined) return undefined
  const dismissal = await read(target, cipher, FAILOVER_RECORD_NAMES.dismissal, dismissalSchema)
  return { word: lease.value, mark: lease.mark, dismissed: dismissal?.value?.appointment }
}

/** Records on a backup target that the user has ended the appointment `id`, so that no standby takes over under it. */
export async function writeStandbyDismissal(
  target: BackupTarget,
  cipher: BackupCipher,
  id: string,
): Promise<void> {
  await write(target, cipher, FAILOVER_RECORD_NAMES.dismissal, { appointment: id })
}

export async function writeHeartbeat(
  target: BackupTarget,
  cipher: BackupCipher,
  heartbeat: StandbyHeartbeat,
): Promise<void> {
  await write(target, cipher, FAILOVER_RECORD_NAMES.presence, heartbeat)
}

export async function readHeartbeat(
  target: BackupTarget,
  cipher: BackupCipher,
): Promise<StandbyHeartbeat | undefined> {
  return (await read(target, cipher, FAILOVER_RECORD_NAMES.presence, heartbeatSchema))?.value
}

async function write(target: BackupTarget, cipher: BackupCipher, name: string, value: object) {
  const object = await cipher.seal(name, encode(value))
  await target.put(name, object)
  return fingerprintOf(object)
}

/** Reads a failover record, if it exists. Its `value` is undefined if another key encrypted it or a newer version wrote it. */
async function read<T>(target: BackupTarget, cipher: BackupCipher, name: string, schema: z.ZodType<T>) {
  const object = await target.get(name)
  if (object === undefined) return undefined
  const mark = fingerprintOf(object)
  try {
    return { mark, value: decode(await cipher.open(name, object), schema, PIECE_BYTES) }
  } catch (error) {
    if (error instanceof AskeeError) return { mark, value: undefined }
    throw error
  }
}

/** Returns a fingerprint that differs for every write: the end of the ciphertext, which holds the authentication tag. */
function fingerprintOf(object: Uint8Array): string {
  return toHex(object.subarray(-32))
}
