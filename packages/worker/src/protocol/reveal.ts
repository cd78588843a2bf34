import { MAX_RECEIPTS_PER_DOCUMENT, type Receipt, signReceipts } from '@askee/compute-protocol/documents'
import type { RevealResponseMessage } from '@askee/compute-protocol/messages'
import { BATCH_PAYLOAD_BYTES, MAX_REVEAL_OUTPUT_BYTES } from '@askee/compute-protocol/names'
import { programDigestOf } from '@askee/compute-protocol/shared-image'
import { AskeeError, type CampaignId, digestOf, type LeaseId, type NodeId } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { WorkerContext } from '../context.ts'
import type { CommittedResult, LeaseData } from '../data/lease-data.ts'
import type { WorkerLease } from '../leases/state.ts'
import { endLeasesWithoutConsent } from '../limits/consent-admission.ts'

export interface RevealableResult {
  readonly lease: WorkerLease
  readonly data: LeaseData
  readonly result: CommittedResult
}

/** Reveals committed results to their requester, as long as their consent is live. */
export async function revealResults(
  context: WorkerContext,
  from: NodeId,
  campaign: CampaignId,
  requested: readonly LeaseId[],
): Promise<RevealResponseMessage> {
  if (context.isAwaitingWitness?.()) throw new AskeeError('compute/busy', 'this agent is still starting')
  const { clock, leases, leaseData } = context
  const now = clock.now()
  const refused = findEnded(context, from, requested)
  const ended = new Set(refused.map(({ lease }) => lease))
  const left = requested.filter((id) => !ended.has(id))
  const effects = leases.step({ type: 'reveal-asked', now, from, campaign, leases: left })
  const effect = effects.find((candidate) => candidate.type === 'reveal')
  const results = (effect?.leases ?? []).flatMap((id) => {
    const lease = leases.get(id)
    const data = leaseData.get(id)
    return lease && data?.result ? [{ lease, data, result: data.result }] : []
  })
  const { document, reveals } = buildRevealResponse(context.identity, campaign, results)
  const revealed = reveals.map(({ lease }) => lease)
  if (document !== null) leases.step({ type: 'shown', now, leases: revealed, document: digestOf(document) })
  return { document, reveals, unknown: [...(effect?.unknown ?? [])], refused }
}

/** Throws an AskeeError with the reason if any of these leases may no longer be revealed. */
export function assertRevealable(context: WorkerContext, from: NodeId, ids: readonly LeaseId[]): void {
  const [ended] = findEnded(context, from, ids)
  if (ended !== undefined) throw new AskeeError(ended.code, 'the consent ended before the answer')
}

/** The leases whose consent has ended, including those that were already dropped for that reason. */
function findEnded(context: WorkerContext, from: NodeId, ids: readonly LeaseId[]) {
  const before = context.endedLeases.among(ids, from)
  return [...before, ...endLeasesWithoutConsent(context, context.leases.of(from, ids))]
}

/**
 * Signs the receipts of as many results as fit into one message. The requester asks again for the rest, and fetches large
 * outputs as blocks.
 */
export function buildRevealResponse(
  identity: Identity,
  campaign: CampaignId,
  results: readonly RevealableResult[],
): Pick<RevealResponseMessage, 'document' | 'reveals'> {
  const [first] = results
  if (first === undefined) return { document: null, reveals: [] }
  const reveals: RevealResponseMessage['reveals'] = []
  const receipts: Receipt[] = []
  let size = 0
  let total = 0
  for (const { lease, data, result } of results) {
    // A document has one consent and one version.
    if (lease.consent !== first.lease.consent || result.isResumed !== first.result.isResumed) continue
    const { output, outputBytes, outputDigest, trap, fuel, nonce } = result
    size += output?.byteLength ?? 0
    total += outputBytes
    const full = size > BATCH_PAYLOAD_BYTES || total > MAX_REVEAL_OUTPUT_BYTES
    if (receipts.length === MAX_RECEIPTS_PER_DOCUMENT || (receipts.length > 0 && full)) break
    const { input } = data
    receipts.push({ task: lease.task, lease: lease.id, input, output: outputDigest, trap, fuel, nonce })
    reveals.push({ lease: lease.id, output })
  }
  const document = signReceipts(identity, {
    v: first.result.isResumed ? 2 : 1,
    campaign,
    node: identity.id,
    consent: first.lease.consent,
    module: programDigestOf(first.data.signed.manifest),
    receipts,
  })
  return { document, reveals }
}
