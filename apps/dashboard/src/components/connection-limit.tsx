import type { NodeStatusView } from '@askee/client'
import type { JSX } from 'preact'
import { lookUp, messages } from '../i18n/index.ts'
import { Icon } from './basics.tsx'

/** Warns that this node has turned peers away because it was full, and gives the remedy. */
export function ConnectionLimitAlert(props: {
  connections: NodeStatusView['connections'] | undefined
}): JSX.Element | null {
  if (props.connections?.lastRefusedAt == null) return null
  const { limit, limitedBy, refused, lastRefusedAt, remedy } = props.connections
  const text = messages.network.full
  // No live region, because the count can change every second.
  return (
    <div class="clash">
      <Icon name="problem" size={22} />
      <p>
        {text.say({ limit, refused, at: lastRefusedAt })} {lookUp(text.remedies, limitedBy) ?? remedy}
      </p>
    </div>
  )
}
