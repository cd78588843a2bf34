import {
  toStandingView,
  VOLUNTEER_STATES,
  type VolunteerSort,
  type VolunteerState,
  type VolunteerTotalsView,
  type VolunteerView,
  type volunteerRoutes,
} from '@askee/client'
import type { Clock, Mesh, NodeId } from '@askee/core'
import type { Member, Requester, Standing, VolunteerActivity } from '@askee/requester'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { toTransfersField } from '../../http/transfer-views.ts'
import type { SuspicionReports } from '../alarms/suspicion-reports.ts'
import type { NodeKeyService } from '../keys/service.ts'
import type { VolunteerRoster } from './roster.ts'

interface VolunteerComponents {
  readonly roster: Pick<VolunteerRoster, 'list' | 'expiringConsents'>
  readonly requester: Pick<Requester, 'list' | 'transfers' | 'volunteerActivities'> & {
    readonly admission: Pick<Requester['admission'], 'members'>
  }
  readonly mesh: Pick<Mesh, 'isConnected'>
  readonly clock: Clock
  readonly nodeKeys?: Pick<NodeKeyService, 'peerClocks'>
  readonly suspicionReports?: Pick<SuspicionReports, 'isSuspecting'>
}

const STATE_OF_ACTIVITY: Readonly<Record<VolunteerActivity, VolunteerState>> = {
  working: 'working',
  frozen: 'in-use',
  paused: 'paused',
  ready: 'no-task',
  backoff: 'backoff',
  ending: 'consent-ending',
  cramped: 'low-disk',
  disreputable: 'low-reputation',
  unattested: 'no-claims',
  excluded: 'excluded',
  gone: 'no-offer',
}

/** A standing that is not listed is a refusal by the admission mode. Null: the standing allows work. */
const STATE_OF_STANDING: Readonly<Partial<Record<Standing['status'], VolunteerState | null>>> = {
  admitted: null,
  probation: null,
  waiting: 'waiting',
  removed: 'removed',
  blocked: 'blocked',
  stopped: 'stopped',
  quarantined: 'excluded',
  isolated: 'excluded',
  suspected: 'excluded',
  reported: 'excluded',
}

const RANKS = new Map(VOLUNTEER_STATES.map((state, rank) => [state, rank]))
const rankOf = (state: VolunteerState): number => RANKS.get(state) ?? 0

const ORDERS: Readonly<Record<VolunteerSort, (a: VolunteerView, b: VolunteerView) => number>> = {
  hours: (a, b) => b.taskTimeMs - a.taskTimeMs,
  cpus: (a, b) => b.cpus - a.cpus,
  seen: (a, b) => b.lastSeen - a.lastSeen,
  state: (a, b) => rankOf(a.state) - rankOf(b.state),
  consent: (a, b) =>
    Number(b.nearExpiry ?? false) - Number(a.nearExpiry ?? false) ||
    (a.consentEnds ?? Number.MAX_VALUE) - (b.consentEnds ?? Number.MAX_VALUE),
}

/** The CPUs of volunteers in these states are not on offer. */
const UNAVAILABLE: ReadonlySet<VolunteerState> = new Set([
  'excluded',
  'stopped',
  'waiting',
  'not-admitted',
  'removed',
  'blocked',
  'clock-differs',
  'suspects-project',
  'consent-ended',
  'offline',
])

export function createVolunteerHandlers(
  components: VolunteerComponents,
): RouteHandlers<Pick<typeof volunteerRoutes, 'volunteers'>> {
  return {
    volunteers: ({ query: { search, state, sort, offset, limit } }) => {
      const all = listVolunteers(components)
      const text = search?.trim().toLowerCase()
      const matches = all.filter(
        (one) =>
          (state === undefined || one.state === state) &&
          (!text || [one.node, one.name, one.label].some((field) => field?.toLowerCase().includes(text))),
      )
      matches.sort((a, b) => ORDERS[sort](a, b) || (a.node < b.node ? -1 : 1))
      return {
        totals: sumUp(all),
        matches: matches.length,
        volunteers: matches.slice(offset, offset + limit),
      }
    },
  }
}

function listVolunteers(components: VolunteerComponents): VolunteerView[] {
  const { roster, requester, mesh, clock, nodeKeys, suspicionReports } = components
  const now = clock.now()
  const states = statesInCampaigns(requester)
  const transfers = Map.groupBy(requester.transfers(), ({ peer }) => peer)
  for (const [node, own] of transfers) {
    if (['no-task', 'no-offer', 'backoff'].includes(states.get(node) ?? 'no-offer'))
      states.set(node, own.every(({ limit }) => limit === 'paused') ? 'paused' : 'working')
  }
  // A requester that cannot write to its disk takes no offers.
  const hasWork =
    states.size > 0 ||
    requester
      .list('running')
      .some(({ state, stalled }) => state === 'running' && !stalled?.startsWith('disk-'))
  const records = new Map(roster.list().map((record) => [record.node, record]))
  const expiring = roster.expiringConsents()
  // Nodes that were paused or refused from their first contact have no record.
  const unrecorded = states.keys().filter((node) => mesh.isConnected(node))
  const stateOf = ({ node, standing }: Member, consentEnds: number | null): VolunteerState => {
    const isConnected = mesh.isConnected(node)
    // One copy of an identity may have stopped itself while another works.
    if (standing.status === 'stopped' && isConnected && states.get(node) === 'working') return 'working'
    const imposed = STATE_OF_STANDING[standing.status]
    if (imposed !== null) return imposed ?? 'not-admitted'
    const state = states.get(node) ?? (hasWork ? 'no-offer' : 'no-task')
    if (isConnected && nodeKeys?.peerClocks.isSkewed(node)) return 'clock-differs'
    if (isConnected && state === 'working') return state
    if (consentEnds !== null && consentEnds <= now) return 'consent-ended'
    if (isConnected && suspicionReports?.isSuspecting(node)) return 'suspects-project'
    return isConnected ? state : 'offline'
  }
  const toView = (member: Member): VolunteerView => {
    const { node, status, standing, name, label, decision, invitation, isOwn, seen } = member
    const {
      slots = 0,
      busySlots = 0,
      taskTime = 0,
      consentEnds = null,
      lastSeen = seen,
    } = records.get(node) ?? {}
    return {
      node,
      state: stateOf(member, consentEnds),
      cpus: slots,
      busyCpus: busySlots,
      taskTimeMs: Math.round(taskTime),
      lastSeen: mesh.isConnected(node) ? now : lastSeen,
      consentEnds,
      ...(expiring.has(node) && member.site === undefined && { nearExpiry: true }),
      admission: status,
      standing: toStandingView(node, standing),
      ...(name && { name }),
      ...(label && { label }),
      ...(invitation && { invitation }),
      ...(decision === 'approved' && { approved: true }),
      ...(isOwn && { own: true }),
      ...(member.isDisputed && { disputed: true }),
      ...toTransfersField(transfers.get(node)),
    }
  }
  const members = requester.admission.members([...records.keys(), ...unrecorded])
  const bySite = Map.groupBy(members, ({ site }) => site)
  return members.flatMap((member) => {
    if (member.site === undefined) return toView(member)
    if (member.site !== member.node) return []
    const nodes = bySite.get(member.site) ?? []
    const site = sumUpSite(toView(member), nodes.map(toView), (node) => mesh.isConnected(node as NodeId))
    const faultyHosts = [...new Set(nodes.filter(hasGivenWrongResult).flatMap(({ host }) => host ?? []))]
    return { ...site, ...(faultyHosts.length > 0 && { faultyHosts }) }
  })
}

function hasGivenWrongResult({ standing: { status } }: Member): boolean {
  return status === 'quarantined' || status === 'isolated'
}

/** One entry for a site: the time of all its nodes, and the CPUs and the most active state of the connected ones. It shows any node's exclusion. */
function sumUpSite(
  site: VolunteerView,
  nodes: VolunteerView[],
  isConnected: (node: string) => boolean,
): VolunteerView {
  const connected = nodes.filter(({ node }) => isConnected(node)).sort(ORDERS.state)
  const { cpus, busyCpus } = sumUp(connected)
  return {
    ...site,
    standing: (nodes.find(({ state }) => state === 'excluded') ?? site).standing,
    state: connected[0]?.state ?? (site.state === 'consent-ended' ? 'offline' : site.state),
    cpus,
    busyCpus,
    taskTimeMs: sumUp(nodes).taskTimeMs,
    lastSeen: nodes.reduce((last, { lastSeen }) => Math.max(last, lastSeen), 0),
    consentEnds: null,
    siteNodes: connected.length,
    ...toTransfersField(nodes.flatMap(({ transfers = [] }) => transfers)),
  }
}

/** The state of each volunteer of a running campaign. If its states in several campaigns differ, the first in rank counts. */
function statesInCampaigns(requester: VolunteerComponents['requester']): Map<NodeId, VolunteerState> {
  const states = new Map<NodeId, VolunteerState>()
  for (const [node, activity] of requester.volunteerActivities()) {
    const [state, other] = [STATE_OF_ACTIVITY[activity], states.get(node)]
    if (other === undefined || rankOf(state) < rankOf(other)) states.set(node, state)
  }
  return states
}

function sumUp(volunteers: readonly VolunteerView[]): VolunteerTotalsView {
  const totals: VolunteerTotalsView = {
    volunteers: volunteers.length,
    states: {},
    cpus: 0,
    busyCpus: 0,
    taskTimeMs: 0,
  }
  for (const { state, cpus, busyCpus, taskTimeMs } of volunteers) {
    totals.states[state] = (totals.states[state] ?? 0) + 1
    if (!UNAVAILABLE.has(state)) totals.cpus += cpus
    totals.busyCpus += busyCpus
    totals.taskTimeMs += taskTimeMs
  }
  return totals
}
