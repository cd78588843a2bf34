import type { PersonalityView } from '@askee/client'
import type { JSX } from 'preact'
import type { AgentQuery } from '../agent/connection.ts'
import { usePolledQuery } from '../agent/polling.ts'
import { count, lookUp, messages } from '../i18n/index.ts'
import { describeHolders } from '../recovery/holders.tsx'
import { ErrorAlert, Fold, ListRow, ListSection } from './basics.tsx'

/** Maximum rows of a list. The rest are only counted. */
const MAX_ROWS = 20

/** Returns the name under which the user knows a node. */
export type NameOf = (node: string) => string

const translate = (name: string): string => lookUp(messages.node.names, name) ?? name

/** This agent's personality, and the nodes that store its fragments. */
export function Personality({
  query,
  nameOf,
}: {
  query: AgentQuery<PersonalityView>
  nameOf: NameOf
}): JSX.Element {
  const { value, error } = query
  if (value === undefined) return <ErrorAlert error={error} />
  const text = messages.node
  const traits = Object.entries(value.traits).map(
    ([name, share]) => `${translate(name)}\u00a0${count(Math.round(100 * share))}\u00a0%`,
  )
  const quirks = Object.entries(value.quirks).map((quirk) => quirk.map(translate).join(': '))
  const { active, own, others, lasting } = value.fragments
  const placements = [
    ...(active ? own : []),
    ...(lasting && (active || lasting.enabled) ? [{ ...lasting, kind: 'lasting' }] : []),
  ]
  const held = others.count + lasting.others.count
  return (
    <>
      <Fold title={text.fragments} note={held > 0 ? text.stored(held) : undefined}>
        <ul class="rows">
          {placements.map(({ kind, ...placement }) => {
            const holders = placement.holders.length
            return (
              <ListRow
                key={kind}
                name={translate(kind)}
                note={describeHolders(placement, nameOf)}
                value={holders > 0 && text.copies({ holders, wanted: Math.max(placement.wanted, holders) })}
              />
            )
          })}
          {placements.length === 0 && <ListRow name={text.inactive} />}
        </ul>
      </Fold>
      <Fold title={text.personality}>
        <p class="quiet">{text.recognized}</p>
        <p>
          {text.traits}: {traits.join(', ')}
        </p>
        <p>
          {text.quirks}: {quirks.join(', ')}
        </p>
      </Fold>
    </>
  )
}

/** The zone notices that this node issued or received, with their effect here. */
export function Notices({ nameOf }: { nameOf: NameOf }): JSX.Element | null {
  const { value, error } = usePolledQuery((agent) => agent.zoneNotices(MAX_ROWS))
  if (value === undefined) return <ErrorAlert error={error} />
  const text = messages.node
  const { notices, following, total } = value
  if (total === 0) return null
  return (
    <ListSection
      title={text.notices}
      note={following.length > 0 ? text.following(following.length) : undefined}
    >
      {notices.map(({ issuer, source, node, until, effect }) => (
        <ListRow
          key={issuer + node}
          name={nameOf(node)}
          note={text.notice({
            issuer: source === 'own' ? text.issuers.own : `${text.issuers[source]} (${nameOf(issuer)})`,
            until,
          })}
          value={text.effects[effect]}
        />
      ))}
      {total > notices.length && <ListRow name={messages.trust.more(total - notices.length)} />}
    </ListSection>
  )
}

export function ParanoidNotice(): JSX.Element | null {
  const { value, error } = usePolledQuery((agent) => agent.mode())
  if (value === undefined) return <ErrorAlert error={error} />
  return value.mode === 'paranoid' ? <p role="status">{messages.node.paranoid}</p> : null
}
