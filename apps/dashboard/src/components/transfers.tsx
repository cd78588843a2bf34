import type { TransferView } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { bytes, count, messages } from '../i18n/index.ts'
import { formatTransferProgress } from '../i18n/status-text.ts'
import { ListRow, ListSection } from './basics.tsx'

/** Shows each transfer's direction, progress, rate and limit. */
export function TransferList({
  transfers = [],
}: {
  transfers: readonly TransferView[] | undefined
}): JSX.Element | null {
  if (transfers.length === 0) return null
  const text = messages.transfers
  return (
    <ListSection title={text.title}>
      {transfers.map((transfer) => (
        <ListRow
          key={`${transfer.direction}/${transfer.kind}`}
          name={text[transfer.direction][transfer.kind]}
          note={text.limits[transfer.limit]}
          value={formatTransferProgress(transfer, messages, { bytes, count })}
        />
      ))}
    </ListSection>
  )
}

/** This computer's transfers as a volunteer. It polls, because their progress causes no events. */
export function OwnTransfers(): JSX.Element {
  const { value } = usePolledQuery((agent) => agent.state())
  return <TransferList transfers={value?.transfers} />
}
