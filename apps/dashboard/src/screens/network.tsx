import type { NodeStatusView, TrustSummaryView } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { usePolledQuery } from '../agent/polling.ts'
import { Fold, Headline, ListRow, ListSection, Loading } from '../components/basics.tsx'
import { ConnectionLimitAlert } from '../components/connection-limit.tsx'
import { formatStanding, MeshPicture, type PicturedNode } from '../components/mesh-picture.tsx'
import { type NameOf, Notices, ParanoidNotice, Personality } from '../components/node-security.tsx'
import { computerName, count, lookUp, messages, requesterName } from '../i18n/index.ts'
import { meshMessages } from '../i18n/mesh.ts'
import { BlockedPeersAlert, PathList } from '../network/paths.tsx'
import { isExcluded } from '../simulation/story.ts'
import { volunteerName } from '../volunteers/manage.tsx'

/** The interval for polling the peer list, because the agent emits no event when a peer connects or a dial fails. */
const POLL_MS = 3000
/** Maximum rows of a list. The rest are only counted. */
const MAX_ROWS = 50
/** Maximum peers in the picture. */
const MAX_PICTURED = 10

export function NetworkScreen(): JSX.Element {
  const { value, error, reload } = useAgentQuery((agent) => agent.status(undefined, MAX_ROWS))
  useEffect(() => {
    const timer = setInterval(reload, POLL_MS)
    return () => clearInterval(timer)
  }, [])
  const known = useAgentQuery((agent) => agent.trustSummary(MAX_ROWS))
  const consents = useAgentQuery((agent) => agent.consents()).value ?? []
  const volunteers =
    useAgentQuery((agent) => agent.volunteers({ sort: 'seen', limit: MAX_ROWS })).value?.volunteers ?? []
  const personality = usePolledQuery((agent) => agent.personality())
  const [selected, select] = useState<string>()
  if (value === undefined) return <Loading error={error} />
  const { peers, connections, node, addresses, firstPeers, paths } = value
  const { open } = connections
  const text = messages.network
  const projects = new Map(
    consents.map(({ requester, name, purpose }) => [requester, requesterName(name ?? purpose)]),
  )
  const names = new Map([...volunteers.map((one) => [one.node, volunteerName(one)] as const), ...projects])
  const nameOf: NameOf = (id) => (id === node ? meshMessages.self : computerName(id, names.get(id)))
  const core = personality.value?.fragments.own.find(({ kind }) => kind === 'core')
  const holders = core?.holders ?? []
  const records = known.value?.nodes ?? []
  // Projects and holders come first, because the picture has room for only a few.
  const helped = value.consents.live.map(({ requester }) => requester)
  const pictured = [...new Set([node, ...helped.slice(0, 4), ...holders, ...peers])].slice(
    0,
    1 + MAX_PICTURED,
  )
  const toPicturedNode = (id: string): PicturedNode => {
    const record = records.find((one) => one.node === id)
    return {
      key: id,
      node: id,
      name: nameOf(id),
      shape: id === node ? 'self' : projects.has(id) ? 'project' : (record?.zone ?? 'unknown'),
      notes: record
        ? [{ text: formatStanding(record.reputation, isExcluded(record.zone)), zone: record.zone }]
        : [],
      peers: id === node ? peers : [],
      holdsFragment: holders.includes(id),
    }
  }
  return (
    <>
      <Headline say={text.say(open)} because={open === 0 ? text.alone : text.because} />
      <BlockedPeersAlert />
      <ConnectionLimitAlert connections={connections} />
      <MeshPicture
        nodes={pictured.map(toPicturedNode)}
        fragment={
          core?.key !== undefined && holders.length > 0
            ? { key: core.key, name: meshMessages.ownFragment }
            : undefined
        }
        focus={selected}
        onSelect={(one) => select(one.node)}
      />
      <p class="selected" role="status">
        {selected === undefined ? (
          meshMessages.select(pictured.length - 1 < open)
        ) : (
          <>
            {nameOf(selected)} <code>{selected}</code>
          </>
        )}
      </p>
      <ParanoidNotice />
      {firstPeers.some(({ state }) => state !== 'connected') && <FirstPeers peers={firstPeers} />}
      <Notices nameOf={nameOf} />
      <div class="part">
        {paths.length > 0 && <PathList paths={paths} total={open} nameOf={nameOf} />}
        {known.value !== undefined && records.length > 0 && (
          <Volunteers summary={known.value} nameOf={nameOf} />
        )}
        <Personality query={personality} nameOf={nameOf} />
        <Fold title={meshMessages.ids}>
          <Texts title={text.id} texts={[node]} />
          <Texts title={messages.node.personality} texts={[personality.value?.id ?? '']} />
          <Texts title={text.addresses} texts={addresses} />
          {peers.length > 0 && (
            <Texts
              title={text.peers}
              note={connections && text.limit({ open, limit: connections.limit })}
              texts={peers}
              total={open}
            />
          )}
          {firstPeers.length > 0 && firstPeers.every(({ state }) => state === 'connected') && (
            <FirstPeers peers={firstPeers} />
          )}
        </Fold>
      </div>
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
function Volunteers({
  summary: { zones, nodes },
  nameOf,
}: {
  summary: TrustSummaryView
  nameOf: NameOf
}): JSX.Element {
  const text = messages.trust
  const total = Object.values(zones).reduce((sum, count) => sum + count, 0)
  return (
    <Fold title={text.title} note={count(total)}>
      <p class="quiet">{text.note}</p>
      <ul class="rows">
        {nodes.map(({ node, zone, seen }) => (
          <ListRow
            key={node}
            name={<a href={`#volunteer/${node}`}>{nameOf(node)}</a>}
            note={text.results({ right: seen.right, wrong: seen.wrong })}
            value={meshMessages.zone(zone)}
          />
        ))}
        {total > nodes.length && (
          <ListRow name={<a href="#volunteers">{text.more(total - nodes.length)}</a>} />
        )}
      </ul>
    </Fold>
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
