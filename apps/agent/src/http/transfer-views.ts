import { sumTransfers, type TransferView } from '@askee/client'
import type { TransferStatus } from '@askee/compute-protocol/transfers'
import type { CampaignSummary, Requester } from '@askee/requester'

type TransfersField = { transfers?: TransferView[] }
type Campaign = Pick<CampaignSummary, 'id' | 'state'>

/** Returns the field `transfers` of a view, or no field if there are none. */
export function toTransfersField(transfers: Parameters<typeof sumTransfers>[0] = []): TransfersField {
  return transfers.length === 0 ? {} : { transfers: sumTransfers(transfers) }
}

export function withTransfers<T extends Campaign>(
  campaign: T,
  all: readonly TransferStatus[],
): T & TransfersField {
  if (campaign.state !== 'running') return campaign
  return { ...campaign, ...toTransfersField(all.filter((transfer) => transfer.campaign === campaign.id)) }
}

export function listCampaignsWithTransfers(
  requester: Pick<Requester, 'list' | 'transfers'>,
  only?: Parameters<Requester['list']>[0],
): (CampaignSummary & TransfersField)[] {
  const transfers = requester.transfers()
  return requester.list(only).map((campaign) => withTransfers(campaign, transfers))
}
