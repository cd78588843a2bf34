import type { NodeStatusView, TrustSummaryView } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { Headline, ListRow, ListSection, Loading } from '../components/basics.tsx'
import { ConnectionLimitAlert } from '../components/connection-limit.tsx'
import { Alarms, Notices, Personality } from '../components/node-security.tsx'
import { lookUp, messages, shortId } from '../i18n/index.ts'

/** The interval for polling the peer list, because the agent emits no event when a peer connects or a dial fails. */
const POLL_MS = 3000
/** Maximum rows of a list. The rest are only counted. */
const MAX_ROWS = 50

export function NetworkScreen(): JSX.Element {
  const { value, error, reload } = useAgentQuery((agent) => agent.status(undefined, MAX_ROWS))
  useEffect(() => {
    const timer = setInterval(reload, POLL_MS)
    return () => clearInterval(timer)
  }, [])
  const known = useAgentQuery((agent) => agent.trustSummary(MAX_ROWS))
  if (value === undefined) return <Loading error={error} />
  const { peers, connections, node, addresses, firstPeers = [] } = value
  const open = connections?.open ?? peers.length
  const text = messages.network
  return (
    <>
      <Headline say={text.say(open)} because={open === 0 ? text.alone : text.because} />
      <ConnectionLimitAlert connections={connections} />
      <Alarms status={value} />
      {firstPeers.length > 0 && <FirstPeers peers={firstPeers} />}
      {known.value !== undefined && known.value.nodes.length > 0 && <Volunteers summary={known.value} />}
      <Notices />
      <Personality />
      <Texts title={text.id} texts={[node]} />
      <Texts title={text.addresses} texts={addresses} />
      {peers.length > 0 && (
        <Texts
          title={text.peers}
          note={connections && text.limit({ open, limit: connections.limit })}
          texts={peers}
          total={open}
        />
      )}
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
              <b>{text.states[state]}</b> {lookUp(text.remedies, cause) ?? remedy}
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

/** Lists the known volunteers: first those that are excluded from work, then the most recently active. */
function Volunteers({ summary: { zones, nodes } }: { summary: TrustSummaryView }): JSX.Element {
  const text = messages.trust
  const total = Object.values(zones).reduce((sum, count) => sum + count, 0)
  return (
    <ListSection title={text.title} note={text.note}>
      {nodes.map(({ node, zone, seen }) => (
        <ListRow
          key={node}
          name={
            <a href={`#volunteer/${node}`}>
              <code>{shortId(node)}</code>
            </a>
          }
          note={text.results({ right: seen.right, wrong: seen.wrong })}
          value={text.zones[zone]}
        />
      ))}
      {total > nodes.length && <ListRow name={<a href="#volunteers">{text.more(total - nodes.length)}</a>} />}
    </ListSection>
  )
}

/** @param props.total the length of the whole list, if `texts` is only its beginning */
function Texts(props: {
  title: string
  note?: string | undefined
  texts: readonly string[]
  total?: number
}): JSX.Element {
  const { title, note, texts, total = 0 } = props
  return (
    <ListSection title={title} note={note}>
      {texts.map((text) => (
        <li key={text}>
          <code>{text}</code>
        </li>
      ))}
      {total > texts.length && <ListRow name={messages.trust.more(total - texts.length)} />}
    </ListSection>
  )
}
