/** Connects the warnings about this node's volunteers to its roster and invitations, and formats them. */
import type { VolunteerWarningsView } from '@askee/client'
import { verifyConsentManifest } from '@askee/consent'
import { type Mesh, type NodeId, orUndefined, type Startable, startAll } from '@askee/core'
import { escapeTerminalText, formatCount, shortNodeId } from '@askee/core/text'
import type { InvitationService } from '@askee/discovery'
import type { Requester, Standing } from '@askee/requester'
import { createIssuerNames, type TrustStore, VolunteerWarnings } from '@askee/trust'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import type { VolunteerRoster } from '../volunteers/roster.ts'
import type { ZoneService } from './zones.ts'

/** Anybody can issue notices, so the rest are only counted. */
const MAX_WARNINGS = 3
const MAX_VOLUNTEERS = 3
/** The standings of nodes that the user has excluded or never admitted. */
const OUTSIDERS: ReadonlySet<Standing['status']> = new Set([
  'invitation-needed',
  'invitation-ended',
  'invitation-full',
  'fleet-only',
  'removed',
  'blocked',
  'retired',
])

export interface WarningService extends Startable {
  view(): VolunteerWarningsView
  readonly dismiss: VolunteerWarnings['dismiss']
}

type WarningView = VolunteerWarningsView['warnings'][number]

interface WarningComponents extends AgentContext, Pick<AgentStores, 'consents'> {
  readonly invitations: Pick<InvitationService, 'own' | 'hasIssued'>
  readonly mesh: Mesh
  readonly requester: Pick<Requester, 'admission' | 'onVolunteerLoad'>
  readonly roster: Pick<VolunteerRoster, 'count' | 'consentEndOf'>
  readonly trust: TrustStore
  readonly zones: ZoneService
}

export function createWarningService(components: WarningComponents): WarningService {
  const { consents, invitations, requester, roster, trust, zones, clock } = components
  const { store } = zones.notices
  const dismissals = openDisposableStateFile(
    components,
    'dismissed-warnings',
    z.array(z.tuple([z.string(), z.number()])),
  )
  const warnings = new VolunteerWarnings({ ...components, store, dismissals, selectVolunteers })
  const names = createIssuerNames({
    ...components,
    store,
    ownName() {
      const published = orUndefined(() => invitations.own({ includesEnded: true })) ?? []
      const newest = published.find(({ isWithdrawn }) => !isWithdrawn)
      return (newest && verifyConsentManifest(newest.manifest).manifest.name) ?? undefined
    },
    isProject: () => roster.count() > 0 || invitations.hasIssued(),
  })

  function selectVolunteers(nodes: ReadonlySet<NodeId>): NodeId[] {
    const offered = nodes.values().filter((node) => roster.consentEndOf(node) !== undefined)
    const isMember = (node: NodeId, { status }: Standing): boolean =>
      nodes.has(node) && !OUTSIDERS.has(status) && clock.now() < (roster.consentEndOf(node) ?? Infinity)
    return requester.admission
      .members(offered)
      .flatMap(({ node, standing }) => (isMember(node, standing) ? node : []))
  }

  /** An issuer may have served no name yet, but this computer may have its invitation. */
  function nameOf(issuer: NodeId): string | null {
    const invitation = () => consents.list().find(({ manifest }) => manifest.requester === issuer)
    return names.get(issuer) ?? invitation()?.manifest.name ?? null
  }

  let stop = async (): Promise<void> => {}
  let unsubscribe = (): void => {}
  return {
    view() {
      const all = warnings.list()
      const views = all.slice(0, MAX_WARNINGS).map(({ issuer, source, volunteers, until }) => {
        const warning = {
          issuer,
          name: nameOf(issuer),
          source,
          until,
          volunteers: volunteers.slice(0, MAX_VOLUNTEERS),
          count: volunteers.length,
          isWorking: volunteers.some((node) => trust.mayWork(node)),
        }
        return { ...warning, message: formatWarning(warning) }
      })
      return { total: all.length, warnings: views }
    },
    dismiss: (issuer) => warnings.dismiss(issuer),
    async start() {
      stop = await startAll([names, warnings])
      unsubscribe = requester.onVolunteerLoad(({ node }) => warnings.recordOffer(node))
    },
    async stop() {
      unsubscribe()
      await stop()
    },
  }
}

/** The lines fit a terminal of 80 columns, unless the name is long. */
function formatWarning({
  issuer,
  name,
  source,
  volunteers,
  count,
  isWorking,
}: Omit<WarningView, 'message'>): string {
  const ids = volunteers.map(shortNodeId).join(', ')
  const more = count > volunteers.length ? ` and ${count - volunteers.length} more` : ''
  const calls =
    name === null ? '' : `, which calls itself ${escapeTerminalText(JSON.stringify(name))} (unchecked)`
  const project = source === 'other' ? 'another project' : 'a project that you follow'
  const effect =
    source !== 'other' ? 'no work until audits pass' : isWorking ? 'more audits' : 'no work already'
  return [
    `${project} reports wrong results from ${formatCount(count, 'volunteer')} of yours`,
    `  volunteer  ${ids}${more} (here: ${effect})`,
    `  project    ${shortNodeId(issuer)}${calls}`,
    ...(source === 'other'
      ? [
          'Anybody can claim this. If you know the project by its id, you can follow it,',
          'and so quarantine the volunteers that it reports:',
          `  askee trust follow ${issuer}`,
        ]
      : []),
    'To hide this warning: askee trust dismiss',
  ].join('\n')
}
