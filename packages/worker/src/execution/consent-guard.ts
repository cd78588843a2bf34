import type { Manifest } from '@askee/compute-protocol/manifest'
import { getRequiredConsentLimits } from '@askee/compute-protocol/task-limits'
import type { TransferTracker } from '@askee/compute-protocol/transfers'
import type { ConsentPermissions, WorkRequest } from '@askee/consent'
import { AskeeError, type CampaignId, errorText, type NodeId } from '@askee/core'
import type { WorkerComponents } from '../components.ts'
import type { PartialFileSweeper } from '../data/partial-files.ts'
import type { ConsentBandwidthLimiter } from '../limits/consent-bandwidth.ts'
import type { StorageQuotaManager } from '../limits/consent-storage.ts'
import type { DiskReservation } from '../limits/storage-quota.ts'

export interface ConsentCheckedOperationsComponents
  extends Pick<
    WorkerComponents,
    | 'mesh'
    | 'blocks'
    | 'executor'
    | 'prover'
    | 'consents'
    | 'holdings'
    | 'uses'
    | 'logger'
    | 'mayFollow'
    | 'admitDownload'
  > {
  readonly storage: StorageQuotaManager
  readonly bandwidth: ConsentBandwidthLimiter
  readonly transfers?: TransferTracker
  readonly partialFiles?: Pick<PartialFileSweeper, 'add'>
  readonly isPaused?: () => boolean
  readonly requesterReputation: (requester: NodeId) => number
  /** Number of concurrent tasks, and number of CPUs of this machine. */
  readonly slots: number
  readonly processors: number
  /** This machine's memory limit for one task. Default: the consent's limit. */
  readonly memoryBytes?: number
}

/** The campaign that an operation is for, and the consent that authorizes it. */
export interface Permit {
  readonly consent: string
  readonly campaign: CampaignId
  readonly manifest: Manifest
  /** Delays a request for a piece from the requester. The function that it returns is called when the piece has arrived. */
  readonly throttle?: (signal: AbortSignal) => Promise<() => void>
}

/** Builds the query that checks a campaign's tasks against a consent. */
export function toWorkRequest(manifest: Manifest, reputation: (requester: NodeId) => number): WorkRequest {
  const { requester, kind, purpose } = manifest
  const limits = getRequiredConsentLimits(manifest)
  return { requester, kind, purpose, ...limits, requesterReputation: reputation(requester) }
}

/** The steps before and after every operation under a consent. */
export class ConsentGuard {
  readonly #components: ConsentCheckedOperationsComponents

  constructor(components: ConsentCheckedOperationsComponents) {
    this.#components = components
  }

  /** Checks that the consent allows the campaign, and returns its permissions. @throws AskeeError `consent/*` */
  check({ consent, manifest }: Permit): ConsentPermissions {
    const { consents, requesterReputation } = this.#components
    return consents.check(consent, toWorkRequest(manifest, requesterReputation))
  }

  /** Releases a disk reservation. Never rejects: an I/O error must not lose finished work or crash the agent. */
  async release(reservation: DiskReservation | undefined): Promise<void> {
    try {
      await reservation?.release()
    } catch (error) {
      this.#components.logger.warn({ error: errorText(error) }, 'disk usage could not be counted')
    }
  }

  /** Throws if the consent has ended, after erasing any data that a write in progress stored under it. */
  async eraseIfEnded({ consent }: Permit): Promise<void> {
    const { blocks, holdings, executor, consents } = this.#components
    if (!consents.hasEnded(consent)) return
    await holdings.erase([consent], blocks, async (digest) => executor.forget?.(digest))
    throw new AskeeError('consent/revoked', 'the consent ended meanwhile')
  }
}
