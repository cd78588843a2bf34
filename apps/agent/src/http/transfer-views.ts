import { sumTransfers, type TransferView } from '@askee/client'
import type { CampaignSummary, Requester, TransferStatus } from '@askee/compute'

type TransfersField = { transfers?: TransferView[] }
type Campaign = Pick<CampaignSummary, 'id' | 'state' | 'stalled' | 'stranded'>

/** Returns the field `transfers` of a view, or no field if there are none. */
export function toTransfersField(transfers: Parameters<typeof sumTransfers>[0] = []): TransfersField {
  return transfers.length === 0 ? {} : { transfers: sumTransfers(transfers) }
}

/** Adds a campaign's transfers. A volunteer on a full line can seem absent, so no lack of volunteers is reported beside them. */
export function withTransfers<T extends Campaign>(
  campaign: T,
  all: readonly TransferStatus[],
): T & TransfersField {
  if (campaign.state !== 'running') return campaign
  const { stalled, stranded, ...rest } = campaign
  const own = all.filter((transfer) => transfer.campaign === campaign.id)
  const isExplained =
    stalled === 'volunteers-paused'
      ? own.some(({ limit }) => limit !== 'paused' && limit !== 'stalled')
      : own.length > 0 && (stalled === 'no-volunteers' || stalled === 'few-volunteers')
  return {
    ...(rest as T),
    ...(stalled && !isExplained && { stalled }),
    ...(stranded && !stalled && own.every(({ limit }) => limit === 'paused') && { stranded }),
    ...toTransfersField(own),
  }
}

export function listCampaignsWithTransfers(
  requester: Pick<Requester, 'list' | 'transfers'>,
): (CampaignSummary & TransfersField)[] {
  const transfers = requester.transfers()
  return requester.list().map((campaign) => withTransfers(campaign, transfers))
}
