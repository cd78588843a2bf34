import type { NodeStatusView, PeerPathView } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledStatus } from '../agent/polling.ts'
import { Fold, Icon, ListRow } from '../components/basics.tsx'
import type { NameOf } from '../components/node-security.tsx'
import { count, lookUp, messages } from '../i18n/index.ts'

/** Lists whether each peer is direct or relayed, and why. @param props.total the number of connected peers */
export function PathList(props: {
  paths: readonly PeerPathView[]
  total: number
  nameOf: NameOf
}): JSX.Element {
  const { paths, total, nameOf } = props
  const text = messages.network.paths
  const kinds = [...new Set(paths.map(({ kind }) => kind))].map(
    (kind) => `${text.kinds[kind]}\u00a0${count(paths.filter((path) => path.kind === kind).length)}`,
  )
  // Counts of the list's beginning would pass for those of all peers.
  const note = total > paths.length ? count(total) : kinds.join(' · ')
  return (
    <Fold title={text.title} note={note}>
      <ul class="rows">
        {paths.map((path) => (
          <ListRow
            key={path.node}
            name={nameOf(path.node)}
            note={describeReason(path)}
            value={text.kinds[path.kind]}
          />
        ))}
        {total > paths.length && <ListRow name={messages.trust.more(total - paths.length)} />}
      </ul>
    </Fold>
  )
}

export function BlockedPeersAlert(): JSX.Element {
  return <BlockedPeersNotice status={usePolledStatus().value} />
}

/** Warns that a limited relay is the only path to a project or to volunteers, and gives the remedy. */
export function BlockedPeersNotice({ status }: { status: NodeStatusView | undefined }): JSX.Element | null {
  if (status?.blockedPeers === undefined) return null
  const { count: blocked, example } = status.blockedPeers
  const text = messages.network.paths
  const isVolunteer = status.consents.live.some(({ requester }) => requester === example.node)
  return (
    <div class="clash" role="status">
      <Icon name="problem" size={22} />
      <p>
        {text.blocked(blocked)} {describeReason(example)}{' '}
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
