import type { NodeTrustView, TrustChangeView, trustRoutes, ZoneNoticesView } from '@askee/client'
import { AskeeError, type NodeId } from '@askee/core'
import { publicKeyFromNodeId } from '@askee/keys'
import type { Requester } from '@askee/requester'
import {
  type KnownNode,
  type NoticeExchange,
  REQUIRED_AUDITS,
  type TrustStore,
  type ZoneChange,
} from '@askee/trust'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

export function createTrustHandlers({
  trust,
  requester,
  routes,
  zones: zoneService,
  warnings,
  identity,
}: Uses<'requester' | 'routes' | 'trust' | 'warnings' | 'zones'>): RouteHandlers<typeof trustRoutes> {
  // Nodes known only from a fraud proof are not listed, because anybody can invent nodes and convict them.
  const isListed = ({ counts, standing }: KnownNode): boolean =>
    Object.keys(counts).length > 0 || standing.zone === 'quarantined'

  return {
    trust: () => {
      const viewOf = createNodeFormatter(trust)
      return trust.list().filter(isListed).map(viewOf)
    },
    trustSummary: ({ query: { limit } }) => {
      const known = trust.list().filter(isListed)
      const zones = { trusted: 0, monitored: 0, quarantined: 0, isolated: 0 }
      for (const { standing } of known) zones[standing.zone]++
      const { excluded = [], others = [] } = Object.groupBy(known, ({ standing }) =>
        standing.until === null ? 'others' : 'excluded',
      )
      return { zones, nodes: [...excluded, ...others].slice(0, limit).map(createNodeFormatter(trust)) }
    },
    zoneNotices: ({ query: { limit } }) => {
      zoneService.notices.refresh()
      const { store } = zoneService.notices
      const all = listNewestEntries(store)
      const effectOn = (node: NodeId): ZoneNoticesView['notices'][number]['effect'] => {
        if (node === identity.id) return 'none'
        const { zone } = trust.standing(node)
        return zone === 'quarantined' || zone === 'isolated' ? zone : 'audited'
      }
      return {
        following: [...store.following].map(([requester, source]) => ({ requester, source })),
        total: all.length,
        notices: all.slice(0, limit).map((entry) => ({ ...entry, effect: effectOn(entry.node) })),
      }
    },
    volunteerWarnings: () => warnings.view(),
    dismissWarnings: () => void warnings.dismiss(),
    follow: ({ params }) => {
      const requester = parseNodeId(params.node)
      zoneService.notices.follow(requester)
      warnings.dismiss(requester)
    },
    unfollow: ({ params }) => {
      const requester = parseNodeId(params.node)
      zoneService.notices.unfollow(requester)
      warnings.dismiss(requester)
    },
    publishProofs: ({ params }) => zoneService.publishProofs(requester.find(params.id)),
    trustHistory: ({ params }) => {
      const known = trust.find(params.node)
      const purposes = new Map<string, string>(requester.list().map(({ id, purpose }) => [id, purpose]))
      const changes = trust.history(known.node).map((change) => changeView(change, purposes))
      const place = routes.placeOf(known.node)
      const asked = place === undefined ? null : { ...place, reasons: [...place.reasons] }
      const lastVote = requester.history.lastVote(known.node)
      return { ...createNodeFormatter(trust)(known), changes, asked, ...(lastVote && { lastVote }) }
    },
    fraudProof: async ({ params }) => {
      const { node } = trust.find(params.node)
      const proof = await newestProof(requester, node)
      if (proof !== undefined) return proof
      const text = `this computer has no proof for others that ${node} gave a wrong result`
      throw new AskeeError('trust/no-proof', text)
    },
  }
}

function parseNodeId(id: string): NodeId {
  try {
    publicKeyFromNodeId(id)
    return id as NodeId
  } catch (cause) {
    const text = "expected a computer's whole ID, as 'askee status' prints it on that computer"
    throw new AskeeError('trust/node-id', text, {}, { cause })
  }
}

/** Returns each issuer's newest entry about each node. */
function listNewestEntries(store: NoticeExchange['store']) {
  const all = store
    .list()
    .flatMap(({ issuer, at, entries }) =>
      entries.map((entry) => ({ issuer, source: store.sourceOf(issuer), at, ...entry })),
    )
  return [...Map.groupBy(all, ({ issuer, node }) => `${issuer}/${node}`).values()].flatMap((same) =>
    same.slice(0, 1),
  )
}

async function newestProof(requester: Requester, node: NodeId): Promise<Uint8Array | undefined> {
  for (const { id } of requester.list()) {
    const { accused } = await requester.overview(id)
    const proof = accused.find((one) => one.node === node && one.proof !== undefined)?.proof
    if (proof !== undefined) return requester.proof(id, proof)
  }
  return undefined
}

/** Returns a function that converts a trust record to its API view. All calls use one snapshot of proofs and reports. */
function createNodeFormatter(trust: TrustStore): (known: KnownNode) => NodeTrustView {
  const proven = new Set(trust.convicted())
  const { observers, of } = trust.reports.snapshot()
  const none = { right: 0, wrong: 0, finished: 0, late: 0, absent: 0, declined: 0 }
  return ({ node, standing: { zone, since, until, probation }, counts }) => {
    const peerEvidence = of(node)
    const { good: right, bad: wrong } = peerEvidence.accuracy
    const reputation = trust.reputation(node, peerEvidence)
    return {
      ...{ node, zone, since, until, reputation, seen: { ...none, ...counts } },
      ...(right + wrong > 0 && { heard: { observers, right, wrong } }),
      proven: proven.has(node),
      ...(probation &&
        until !== null &&
        trust.onProbation.has(node) && { audits: { passed: probation.passed, required: REQUIRED_AUDITS } }),
    }
  }
}

function changeView(change: ZoneChange, purposes: ReadonlyMap<string, string>): TrustChangeView {
  const campaign = change.task?.split('/')[0] ?? ''
  return { ...change, purpose: purposes.get(campaign) ?? null }
}
