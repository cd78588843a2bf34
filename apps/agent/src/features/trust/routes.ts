import type { NodeTrustView, TrustChangeView, trustRoutes } from '@askee/client'
import type { Requester } from '@askee/compute'
import { AskeeError, type NodeId } from '@askee/core'
import type { KnownNode, TrustStore, ZoneChange } from '@askee/trust'
import type { Components } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

export function createTrustHandlers({
  trust,
  requester,
  routes,
}: Components): RouteHandlers<typeof trustRoutes> {
  // Nodes known only from a fraud proof are not listed, because anybody can invent nodes and convict them.
  const hasWorked = ({ counts }: KnownNode): boolean => Object.keys(counts).length > 0

  return {
    trust: () => {
      const viewOf = createNodeFormatter(trust)
      return trust.list().filter(hasWorked).map(viewOf)
    },
    trustSummary: ({ query: { limit } }) => {
      const known = trust.list().filter(hasWorked)
      const zones = { trusted: 0, monitored: 0, quarantined: 0, isolated: 0 }
      for (const { standing } of known) zones[standing.zone]++
      const { excluded = [], others = [] } = Object.groupBy(known, ({ standing }) =>
        standing.until === null ? 'others' : 'excluded',
      )
      return { zones, nodes: [...excluded, ...others].slice(0, limit).map(createNodeFormatter(trust)) }
    },
    trustHistory: ({ params }) => {
      const known = trust.find(params.node)
      const purposes = new Map<string, string>(requester.list().map(({ id, purpose }) => [id, purpose]))
      const changes = trust.history(known.node).map((change) => changeView(change, purposes))
      const place = routes.placeOf(known.node)
      const asked = place === undefined ? null : { ...place, reasons: [...place.reasons] }
      return { ...createNodeFormatter(trust)(known), changes, asked }
    },
    fraudProof: async ({ params }) => {
      const { node } = trust.find(params.node)
      const proof = await newestProof(requester, node)
      if (proof !== undefined) return proof
      const text = `this node has no proof for others that ${node} gave a wrong result`
      throw new AskeeError('trust/no-proof', text)
    },
  }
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
  const { observers, of } = trust.reports.heard()
  const none = { right: 0, wrong: 0, finished: 0, late: 0, absent: 0, declined: 0 }
  return ({ node, standing: { zone, since, until }, counts }) => {
    const peerEvidence = of(node)
    const { good: right, bad: wrong } = peerEvidence.accuracy
    const reputation = trust.reputation(node, peerEvidence)
    return {
      ...{ node, zone, since, until, reputation, seen: { ...none, ...counts } },
      ...(right + wrong > 0 && { heard: { observers, right, wrong } }),
      proven: proven.has(node),
    }
  }
}

function changeView(change: ZoneChange, purposes: ReadonlyMap<string, string>): TrustChangeView {
  const campaign = change.task?.split('/')[0] ?? ''
  return { ...change, purpose: purposes.get(campaign) ?? null }
}
