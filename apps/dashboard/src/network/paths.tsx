import type { PeerPathView } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { Icon, ListRow, ListSection } from '../components/basics.tsx'
import type { NameOf } from '../components/node-security.tsx'
import { lookUp, messages } from '../i18n/index.ts'

/** The interval for polling, because the agent emits no event when a direct connection fails. */
const POLL_MS = 10_000

/** Lists whether each peer is direct or relayed, and why. @param props.total the number of connected peers */
export function PathList(props: {
  paths: readonly PeerPathView[]
  total: number
  nameOf: NameOf
}): JSX.Element {
  const { paths, total, nameOf } = props
  const text = messages.network.paths
  return (
    <ListSection title={text.title}>
      {paths.map((path) => (
        <ListRow
          key={path.node}
          name={nameOf(path.node)}
          note={describeReason(path)}
          value={text.kinds[path.kind]}
        />
      ))}
      {total > paths.length && <ListRow name={messages.trust.more(total - paths.length)} />}
    </ListSection>
  )
}

/** Warns that a limited relay is the only path to a project or to volunteers, and gives the remedy. */
export function BlockedPeersAlert(): JSX.Element | null {
  const { value } = usePolledQuery((agent) => agent.status(undefined, 0), '', undefined, POLL_MS)
  if (value?.blockedPeers === undefined) return null
  const { count, example } = value.blockedPeers
  const text = messages.network.paths
  const isVolunteer = value.consents.live.some(({ requester }) => requester === example.node)
  return (
    <div class="clash" role="status">
      <Icon name="problem" size={22} />
      <p>
        {text.blocked(count)} {describeReason(example)}{' '}
        {isVolunteer ? (
          text.askProject
        ) : (
          <a href="#settings/relay">{example.reason === 'no-stun' ? text.addStun : text.changeRelay}</a>
        )}
      </p>
    </div>
  )
}

function describeReason({ reason, text }: PeerPathView): string {
  return lookUp(messages.network.paths.reasons, reason) ?? text
}
