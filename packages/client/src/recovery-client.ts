import type { Call } from './consent-client.ts'
import { type RecoveryView, recoveryKeySchema, recoverySchema } from './recovery-schema.ts'

/** The backup routes of the control API. */
export interface RecoveryClient {
  recovery(): Promise<RecoveryView>
  /** Returns the recovery key, which gives access to all of this node's data. */
  recoveryKey(): Promise<string>
  /**
   * Adds a backup target and backs up to it now.
   * @throws AskeeError `recovery/place`
   */
  useBackupPlace(place: string): Promise<RecoveryView>
  /**
   * Removes a backup target, leaving its existing backups.
   * @throws AskeeError `recovery/unknown-place`
   */
  forgetBackupPlace(place: string): Promise<RecoveryView>
  /** Backs up to every target, and resolves when all have been attempted. */
  backUp(): Promise<RecoveryView>
  /** Tests a restore from every target on a temporary copy. */
  drill(): Promise<RecoveryView>
  /**
   * Hosts another node's backups within `maxBytes` of disk space. 0 deletes them.
   * @throws AskeeError `recovery/unknown-node`
   */
  keepFor(node: string, maxBytes: number): Promise<RecoveryView>
  /**
   * Enables failover: a standby takes over if this machine cannot reach a majority of the targets for `leaseMs`.
   * @throws AskeeError `recovery/place`
   */
  appointStandby(leaseMs: number): Promise<RecoveryView>
  /**
   * Ends the standby appointment.
   * @throws AskeeError `recovery/no-standby`, `recovery/place`
   */
  dismissStandby(): Promise<RecoveryView>
}

export function recoveryClient(call: Call): RecoveryClient {
  const path = '/v1/recovery'
  return {
    recovery: () => call(recoverySchema, 'GET', path),
    recoveryKey: async () => (await call(recoveryKeySchema, 'POST', `${path}/key`)).key,
    useBackupPlace: (place) => call(recoverySchema, 'POST', `${path}/places`, { place }),
    forgetBackupPlace: (place) => call(recoverySchema, 'POST', `${path}/places/forget`, { place }),
    backUp: () => call(recoverySchema, 'POST', `${path}/backup`),
    drill: () => call(recoverySchema, 'POST', `${path}/drill`),
    keepFor: (node, maxBytes) => call(recoverySchema, 'POST', `${path}/keeping`, { node, maxBytes }),
    appointStandby: (leaseMs) => call(recoverySchema, 'POST', `${path}/standby`, { leaseMs }),
    dismissStandby: () => call(recoverySchema, 'POST', `${path}/standby/dismiss`),
  }
}
