/** Five live facts about this computer, each with the simulation's drawing. */
import type { ProjectView } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { usePolledQuery } from '../agent/polling.ts'
import { Section } from '../components/basics.tsx'
import { formatReputation } from '../components/mesh-picture.tsx'
import { factMessages as text } from '../i18n/facts.ts'
import { computerName, messages, moment, requesterName } from '../i18n/index.ts'
import { meshMessages } from '../i18n/mesh.ts'
import { describeHolders } from '../recovery/holders.tsx'
import { Backup, Gauge, NewcomerGauge, PresenceLanes, Sandbox } from '../simulation/diagrams.tsx'
import { findOverrideEnd } from '../status/work-now.ts'
import { Fact, VoteFact } from './fact.tsx'
import { findDenied, findPresence } from './measures.ts'
import { useExpiringQuery, useProjects } from './queries.ts'

/** Holders change without an event, so they are polled while their drawing is open, and for a while after a peer comes or goes. */
const HOLDER_POLL_MS = 3000
const HOLDER_SEARCH_MS = 60_000
const NEVER = Number.POSITIVE_INFINITY

type Projects = { projects: readonly ProjectView[] }

/** @param props.peers the number of connected peers */
export function MeshFacts({ peers }: { peers: number | undefined }): JSX.Element {
  const projects = useProjects().value?.filter(({ live }) => live)
  return (
    <Section title={text.title}>
      {projects && (
        <div class="five-facts">
          <LastVote projects={projects} />
          <Reputation projects={projects} />
          <Holders projects={projects} peers={peers} />
          <Presence />
          <Containment />
        </div>
      )}
    </Section>
  )
}

function LastVote({ projects }: Projects): JSX.Element {
  const [latest] = [...projects].sort((a, b) => (b.lastVote?.at ?? 0) - (a.lastVote?.at ?? 0))
  if (!latest?.lastVote) return <Fact name="vote" line={text.noVote} />
  const project = requesterName(latest.name)
  const note = latest.rating === 'unsupported' ? text.unsupported(project) : text.voteNote(project)
  return <VoteFact vote={latest.lastVote} voter={meshMessages.self} note={note} />
}

function Reputation({ projects }: Projects): JSX.Element {
  const lines = projects.map(({ name, rating }) => {
    const project = requesterName(name)
    if (typeof rating !== 'object') return (rating ? text.unsupported : text.unrated)(project)
    const zone = rating.zone === 'monitored' ? text.monitored : meshMessages.zone(rating.zone)
    return rating.reputation === 0
      ? text.excluded({ project, zone })
      : text.rated({ project, zone, reputation: formatReputation(rating.reputation) })
  })
  return (
    <Fact name="reputation" line={lines.join(' · ')} note={text.reputationNote}>
      {projects.map(
        ({ node, name, rating }) =>
          typeof rating === 'object' && (
            <Gauge key={node} label={requesterName(name)} value={rating.reputation} />
          ),
      )}
      <NewcomerGauge />
    </Fact>
  )
}

function Holders({ projects, peers }: Projects & { peers: number | undefined }): JSX.Element | null {
  const isOpen = useRef(false)
  const searchEnd = useRef(0)
  const { value, reload } = useExpiringQuery(
    async (agent) => {
      const { lasting, own } = (await agent.personality()).fragments
      const placement = lasting.enabled ? lasting : own.find(({ kind }) => kind === 'core')
      return { holders: placement?.holders ?? [], shortage: placement?.shortage, hasCode: lasting.enabled }
    },
    ({ shortage }) =>
      isOpen.current || (shortage && Date.now() < searchEnd.current) ? HOLDER_POLL_MS : NEVER,
  )
  useEffect(() => {
    searchEnd.current = Date.now() + HOLDER_SEARCH_MS
    reload()
  }, [peers])
  if (value === undefined) return null
  const { holders, shortage, hasCode } = value
  const helped = projects.filter(({ node }) => holders.includes(node))
  const names = [
    ...helped.map(({ name }) => requesterName(name)),
    ...holders
      .filter((holder) => !helped.some(({ node }) => node === holder))
      .map((holder) => computerName(holder)),
  ]
  const [first] = names
  const held = first && text.held({ first, others: names.length - 1 })
  const notHeld = `${text.notHeld} ${describeHolders({ holders: [], shortage }, String)}`
  return (
    <Fact
      name="backup"
      line={held === undefined ? notHeld : hasCode ? held : text.needsCode(held)}
      note={text.backupNote}
      onOpen={(open) => {
        isOpen.current = open
        reload()
      }}
    >
      {first !== undefined && (
        <Backup
          owner={{ label: meshMessages.self }}
          holders={names.map((label) => ({ label }))}
          replacement={{ label: hasCode ? text.withCode : text.withoutCode, hasBackup: hasCode }}
        />
      )}
    </Fact>
  )
}

function Presence(): JSX.Element | null {
  const { value } = useExpiringQuery(
    async (agent) => {
      const [{ input }, { rules }, work] = await Promise.all([agent.signals(), agent.rules(), agent.state()])
      return {
        input,
        rules,
        overrideEnd: findOverrideEnd(work),
        ...findPresence(input, rules.awayAfter, Date.now()),
      }
    },
    ({ state, awayAt, overrideEnd = NEVER }) =>
      Math.min(state === 'here' ? awayAt : NEVER, overrideEnd) - Date.now(),
  )
  if (value === undefined) return null
  const { input, rules, state, awayAt, overrideEnd } = value
  // The drawing shows the rules, which do not apply now.
  if (overrideEnd !== undefined)
    return <Fact name="presence" line={text.presence[state]} note={messages.rules.overridden(overrideEnd)} />
  const work = (percent: number): [string, 'work' | 'off'] =>
    percent > 0 ? [text.share(percent), 'work'] : [meshMessages.diagram.none, 'off']
  const isTimed = typeof input === 'number'
  const [here, away] = isTimed
    ? [text.lastInput(moment(input)), text.awayFrom(moment(awayAt))]
    : [text.here, meshMessages.diagram.away]
  const keep = <T,>(phases: T[]): T[] => (isTimed ? phases : phases.splice(input === null ? 0 : 1, 1))
  return (
    <Fact name="presence" line={text.presence[state]} note={isTimed && text.presenceNote(rules.awayAfter)}>
      <PresenceLanes
        user={keep<[string, 'off'?]>([[here], [away, 'off']])}
        task={keep([work(rules.here), work(rules.away)])}
      />
    </Fact>
  )
}

function Containment(): JSX.Element | null {
  const { value } = usePolledQuery(
    async (agent) => (await agent.status(undefined, 0)).executor,
    '',
    () => false,
  )
  if (value === undefined) return null
  const layers = value.report.filter(({ state }) => state === 'enforced').map(({ name }) => name)
  const denied = findDenied(value.tier, layers)
  return (
    <Fact
      name="sandbox"
      line={text.sandbox[denied.network ? 'full' : denied.files ? 'files' : 'basic']}
      note={
        <>
          {text.layers(layers.length)} <span lang="en">{layers.join(', ')}</span>
        </>
      }
    >
      <Sandbox {...denied} />
    </Fact>
  )
}
