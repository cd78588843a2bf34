import { verifyManifest } from '@askee/compute-protocol/manifest'
import { MAX_LISTED_CAMPAIGNS } from '@askee/compute-protocol/messages'
import {
  type CampaignId,
  type Digest,
  errorText,
  type Milliseconds,
  type NodeId,
  orUndefined,
  type Timestamp,
} from '@askee/core'
import { MINUTE, SECOND } from '@askee/core/units'
import type { WorkerComponents } from '../components.ts'
import type { StorageQuotaManager } from '../limits/consent-storage.ts'

/** The delay between two requests for a requester's campaigns. It doubles each time. */
const LISTING_DELAY = { first: 5 * SECOND, max: 10 * MINUTE } as const

type Components = Pick<WorkerComponents, 'blocks' | 'holdings' | 'consents' | 'clock' | 'logger'> & {
  readonly storage: Pick<StorageQuotaManager, 'discard'>
}

/** Whose download a partial file is. The campaign and its deadline are unknown after a restart. */
interface Origin {
  readonly consent: string
  readonly requester: NodeId
  readonly campaign?: CampaignId
  readonly deadline?: Timestamp
}

/**
 * Deletes the partial files of campaigns that have ended. A lease that is dropped does not show that: after an outage, the
 * next lease continues the download. So the requester is asked which campaigns still run.
 */
export class PartialFileSweeper {
  readonly #components: Components
  readonly #files = new Map<Digest, Origin & { askAt: Milliseconds; delay: Milliseconds }>()

  constructor(components: Components) {
    this.#components = components
  }

  /** Finds the partial files from before a restart. */
  start(): void {
    const { holdings, consents } = this.#components
    this.#files.clear()
    for (const consent of holdings.tokens()) {
      const requester = consents.limitsOf(consent)?.requester
      if (requester !== undefined)
        for (const digest of holdings.of([consent])) this.add(digest, { consent, requester })
    }
  }

  /** Watches the partial file of an interrupted download, if there is one. */
  add(partial: Digest, origin: Origin): void {
    if (this.#components.blocks.partialSizeOf?.(partial) === undefined) return
    this.#files.set(partial, { ...origin, askAt: 0, delay: LISTING_DELAY.first })
  }

  /**
   * Deletes the files of campaigns that are past their deadline.
   * @param leases returns the worker's leases, whose campaigns evidently run
   * @returns the requesters that are due to be asked for their campaigns
   */
  sweep(leases: () => readonly { readonly campaign: CampaignId }[]): Set<NodeId> {
    const { blocks, clock } = this.#components
    const due = new Set<NodeId>()
    if (this.#files.size === 0) return due
    const leased = new Set<CampaignId | undefined>(leases().map(({ campaign }) => campaign))
    for (const [partial, file] of this.#files) {
      if (blocks.partialSizeOf?.(partial) === undefined) this.#files.delete(partial)
      else if (clock.now() > (file.deadline ?? Number.POSITIVE_INFINITY)) this.#discard(partial, file)
      else if (!leased.has(file.campaign) && clock.monotonic() >= file.askAt) {
        due.add(file.requester)
        file.askAt = clock.monotonic() + file.delay
        file.delay = Math.min(LISTING_DELAY.max, 2 * file.delay)
      }
    }
    return due
  }

  /** Deletes the files of the campaigns that a requester no longer lists. */
  onListing(requester: NodeId, manifests: readonly Uint8Array[]): void {
    // A full listing may omit running campaigns.
    if (this.#files.size === 0 || manifests.length >= MAX_LISTED_CAMPAIGNS) return
    const running = manifests.map((bytes) => orUndefined(() => verifyManifest(bytes).id))
    for (const [partial, file] of this.#files) {
      const mayRun = file.campaign === undefined ? running.length > 0 : running.includes(file.campaign)
      if (file.requester === requester && !mayRun) this.#discard(partial, file)
    }
  }

  /** A file that a download is writing stays. */
  #discard(partial: Digest, { consent }: Origin): void {
    this.#components.storage.discard(consent, partial).catch((error: unknown) => {
      this.#components.logger.warn({ error: errorText(error) }, 'a partial file could not be deleted')
    })
  }
}
