import type { Manifest } from '@askee/compute-protocol/manifest'
import type { TransferKind, TransferTracker } from '@askee/compute-protocol/transfers'
import type { BlockProgress, CampaignId } from '@askee/core'
import type { ConsentBandwidthLimiter } from '../limits/consent-bandwidth.ts'

interface TrackedDownload {
  onProgress(progress: BlockProgress): void
  end(): void
}

/**
 * Shows a download in the worker's status until `end` is called.
 * @param totalBytes the size of a download that consists of several blocks
 */
export function trackDownload(
  {
    transfers,
    bandwidth,
  }: { readonly transfers?: TransferTracker; readonly bandwidth: ConsentBandwidthLimiter },
  {
    consent,
    campaign,
    manifest,
  }: { readonly consent: string; readonly campaign: CampaignId; readonly manifest: Manifest },
  kind: TransferKind,
  id: string,
  totalBytes?: number,
): TrackedDownload {
  const subject = { campaign, peer: manifest.requester, direction: 'download', kind } as const
  return {
    onProgress(progress) {
      const { added } = progress
      // Another volunteer's consent is part of the line from here.
      const limit = added === 0 ? progress.limit : bandwidth.isBusy(consent) ? 'consent' : 'line'
      transfers?.update(
        subject,
        id,
        totalBytes === undefined ? { ...progress, limit } : { added, totalBytes, limit },
      )
    },
    end: () => transfers?.end(subject, id),
  }
}
