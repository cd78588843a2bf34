import type { TransferView } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { bytes, messages, roughSpan } from '../i18n/index.ts'
import { formatTransferProgress } from '../i18n/status-text.ts'
import { Caption, ListSection } from './basics.tsx'

/** Shows each transfer's direction, progress, time left and limit. */
export function TransferList({
  transfers = [],
}: {
  transfers: readonly TransferView[] | undefined
}): JSX.Element | null {
  if (transfers.length === 0) return null
  const text = messages.transfers
  return (
    <ListSection title={text.title} class="tasks">
      {transfers.map((transfer) => (
        <li key={`${transfer.direction}/${transfer.kind}`}>
          <Caption text={text[transfer.direction][transfer.kind]} note={text.limits[transfer.limit]} />
          <span>{formatTransferProgress(transfer, messages, { bytes, roughSpan })}</span>
        </li>
      ))}
    </ListSection>
  )
}

/** This computer's transfers as a volunteer. It polls, because their progress causes no events. */
export function OwnTransfers(): JSX.Element {
  const { value } = usePolledQuery((agent) => agent.state())
  return <TransferList transfers={value?.transfers} />
}
