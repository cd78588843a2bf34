import type { NodeStatusView, NodeTrustView } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { Headline, ListRow, ListSection, Loading } from '../components/basics.tsx'
import { count, messages } from '../i18n/index.ts'

/** The interval for polling the peer list, because the agent emits no event when a peer connects or a dial fails. */
const POLL_MS = 3000

export function NetworkScreen(): JSX.Element {
  const { value, error, reload } = useAgentQuery((agent) => agent.status())
  useEffect(() => {
    const timer = setInterval(reload, POLL_MS)
    return () => clearInterval(timer)
  }, [])
  const known = useAgentQuery((agent) => agent.trust())
  if (value === undefined) return <Loading error={error} />
  const { peers, node, addresses, firstPeers = [] } = value
  const text = messages.network
  return (
    <>
      <Headline say={text.say(peers.length)} because={peers.length === 0 ? text.alone : text.because} />
      {firstPeers.length > 0 && <FirstPeers peers={firstPeers} />}
      {known.value !== undefined && known.value.length > 0 && <Volunteers known={known.value} />}
      <Texts title={text.id} texts={[node]} />
      <Texts title={text.addresses} texts={addresses} />
      {peers.length > 0 && <Texts title={text.peers} texts={peers} />}
    </>
  )
}

/** Lists the bootstrap peers. Each unreachable peer is shown with a suggested fix and the agent's error message. */
function FirstPeers({ peers }: { peers: NonNullable<NodeStatusView['firstPeers']> }): JSX.Element {
  const text = messages.network.first
  return (
    <ListSection title={text.title} note={text.note}>
      {peers.map(({ address, state, cause = '', error, remedy }) => (
        <li key={address}>
          <div class="lines">
            <p>
              <b>{text.states[state]}</b> {text.remedies[cause] ?? remedy}
            </p>
            {error !== undefined && (
              <p>
                <code>{error}</code>
              </p>
            )}
            <p class="quiet">
              <code>{address}</code>
            </p>
          </div>
        </li>
      ))}
    </ListSection>
  )
}

/** Maximum rows shown. The rest are only counted. */
const MAX_ROWS = 50

/** Lists the known volunteers: first those that are excluded from work, then the most recently active. */
function Volunteers({ known }: { known: readonly NodeTrustView[] }): JSX.Element {
  const text = messages.trust
  const barred = known.filter(({ until }) => until !== null)
  const ordered = [...barred, ...known.filter(({ until }) => until === null)]
  return (
    <ListSection title={text.title} note={text.note}>
      {ordered.slice(0, MAX_ROWS).map(({ node, zone, seen }) => (
        <ListRow
          key={node}
          name={
            <a href={`#volunteer/${node}`}>
              <code>…{node.slice(-8)}</code>
            </a>
          }
          note={text.results(seen.right, seen.wrong)}
          value={text.zones[zone]}
        />
      ))}
      {ordered.length > MAX_ROWS && <ListRow name="…" value={count(ordered.length - MAX_ROWS)} />}
    </ListSection>
  )
}

function Texts({ title, texts }: { title: string; texts: readonly string[] }): JSX.Element {
  return (
    <ListSection title={title}>
      {texts.map((text) => (
        <li key={text}>
          <code>{text}</code>
        </li>
      ))}
    </ListSection>
  )
}
