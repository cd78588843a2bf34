import { z } from 'zod'
import { get, post } from '../route.ts'

export const backupTargetSchema = z.strictObject({
  /** The absolute path of a folder, or the ID or address of a node that hosts backups. */
  place: z.string().min(1).max(4096),
})

export const backupHostingSchema = z.strictObject({
  node: z.string().max(64),
  /** Disk space that the other node's backups may use on this machine, in bytes. 0 deletes those backups. */
  maxBytes: z.number().int().min(0),
})

export const standbySettingsSchema = z.strictObject({ leaseMs: z.number().min(1000).max(3_600_000) })

export const recoveryStatusSchema = z.object({
  /** The backups that this machine hosts for other nodes. */
  keeps: z.array(z.object({ node: z.string(), bytes: z.number(), maxBytes: z.number() })),
  /** This node's backup targets. */
  places: z.array(
    z.object({
      place: z.string(),
      /** The newest backup on the target, or null if there is none yet. `sent` is the number of bytes uploaded for it. */
      last: z.object({ at: z.number(), bytes: z.number(), sent: z.number() }).nullable(),
      /** Why the last backup attempt failed, or null if it succeeded. */
      problem: z.string().nullable(),
      /** The last restore drill, or null if there was none yet. */
      drill: z.object({ at: z.number(), problem: z.string().nullable() }).nullable(),
    }),
  ),
  /** Messages about problems that need the user's action. */
  alarms: z.array(z.string()),
  /** The failover settings, or null if no standby is appointed. */
  standby: z
    .object({
      /** The backup targets that record which machine, primary or standby, currently runs the node. */
      places: z.array(z.string()),
      /** If this machine cannot reach a majority of the backup targets for this many milliseconds, it stops all activity. */
      leaseMs: z.number(),
      /** The standby's last heartbeat, or null if there was none yet. */
      seen: z.object({ name: z.string(), at: z.number() }).nullable(),
    })
    .nullable(),
})
export type RecoveryStatusView = z.output<typeof recoveryStatusSchema>

/** The recovery key in the text form that the user writes down. */
export const recoveryKeySchema = z.object({ key: z.string() })

/** Routes for this node's backups and standby, and for the backups that it hosts for others. */
export const recoveryRoutes = {
  recovery: get('/v1/recovery', {
    summary: 'Where backups are kept, and how new they are',
    response: recoveryStatusSchema,
  }),
  /** The returned recovery key gives access to all of this node's data. */
  recoveryKey: post('/v1/recovery/key', {
    summary: 'The recovery key that opens the backups, to write down',
    response: recoveryKeySchema,
    client: (send) => async () => (await send({})).key,
  }),
  /** @throws AskeeError `recovery/place` */
  useBackupPlace: post('/v1/recovery/places', {
    summary: 'Backs up to a folder or computer now, and automatically from then on',
    body: backupTargetSchema,
    response: recoveryStatusSchema,
    client: (send) => (place: string) => send({ body: { place } }),
  }),
  /** The backups that are already on the target are not deleted. @throws AskeeError `recovery/unknown-place` */
  forgetBackupPlace: post('/v1/recovery/places/forget', {
    summary: 'Stops backing up to a place',
    body: backupTargetSchema,
    response: recoveryStatusSchema,
    client: (send) => (place: string) => send({ body: { place } }),
  }),
  /** Resolves when a backup to every target has been attempted. */
  backUp: post('/v1/recovery/backup', {
    summary: 'Backs up to every place now',
    response: recoveryStatusSchema,
  }),
  /** Restores the backup from every target into a temporary copy. */
  drill: post('/v1/recovery/drill', {
    summary: 'Tests whether the agent can be restored',
    response: recoveryStatusSchema,
  }),
  /** @throws AskeeError `recovery/unknown-node` */
  keepFor: post('/v1/recovery/keeping', {
    summary: 'Starts or stops keeping backups for another computer',
    body: backupHostingSchema,
    response: recoveryStatusSchema,
    client: (send) => (node: string, maxBytes: number) => send({ body: { node, maxBytes } }),
  }),
  /**
   * The standby takes over if this machine cannot reach a majority of the targets for `leaseMs`.
   * @throws AskeeError `recovery/place`
   */
  appointStandby: post('/v1/recovery/standby', {
    summary: 'Appoints a standby computer that takes over this agent if this computer is lost',
    body: standbySettingsSchema,
    response: recoveryStatusSchema,
    client: (send) => (leaseMs: number) => send({ body: { leaseMs } }),
  }),
  /** @throws AskeeError `recovery/no-standby`, `recovery/place` */
  dismissStandby: post('/v1/recovery/standby/dismiss', {
    summary: 'Dismisses the standby',
    response: recoveryStatusSchema,
  }),
}
