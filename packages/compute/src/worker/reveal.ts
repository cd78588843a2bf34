import type { CampaignId, LeaseId } from '@askee/core'
import type { Identity } from '@askee/keys'
import { MAX_RECEIPTS_PER_DOCUMENT, type Receipt, signReceipts } from '../protocol/documents.ts'
import type { RevealResponseMessage } from '../protocol/messages.ts'
import { BATCH_PAYLOAD_BYTES, MAX_EMBEDDED_OUTPUT_BYTES, MAX_REVEAL_OUTPUT_BYTES } from '../protocol/names.ts'
import { programDigestOf } from '../protocol/shared-image.ts'
import type { ConsentCheckedOperations } from './gated-work.ts'
import type { CommittedResult, LeaseData } from './lease-data.ts'
import type { WorkerLease } from './state.ts'

export interface RevealableResult {
  readonly lease: WorkerLease
  readonly data: LeaseData
  readonly result: CommittedResult
}

/**
 * Builds a reveal response with the signed receipts and outputs of as many leases as fit into one message. The
 * requester asks again for the rest. Large outputs are published as blocks.
 */
export async function buildRevealResponse(
  { gated, identity }: { readonly gated: ConsentCheckedOperations; readonly identity: Identity },
  campaign: CampaignId,
  held: readonly RevealableResult[],
  unknown: readonly LeaseId[],
  refused: RevealResponseMessage['refused'] = [],
): Promise<RevealResponseMessage> {
  const first = held[0]
  if (first === undefined) return { document: null, reveals: [], unknown: [...unknown], refused }
  const reveals: RevealResponseMessage['reveals'] = []
  const receipts: Receipt[] = []
  let size = 0
  let total = 0
  for (const { lease, data, result } of held) {
    // A document has one consent and one version.
    if (lease.consent !== first.lease.consent || result.isResumed !== first.result.isResumed) continue
    const { output, outputBytes, outputDigest, trap, fuel, nonce } = result
    const inline = outputBytes <= MAX_EMBEDDED_OUTPUT_BYTES
    size += inline ? outputBytes : 0
    total += outputBytes
    const full = size > BATCH_PAYLOAD_BYTES || total > MAX_REVEAL_OUTPUT_BYTES
    if (receipts.length === MAX_RECEIPTS_PER_DOCUMENT || (receipts.length > 0 && full)) break
    const { manifest } = data.signed
    if (!inline && output !== null) await gated.show({ consent: lease.consent, campaign, manifest }, output)
    receipts.push({
      task: lease.task,
      lease: lease.id,
      input: data.input,
      output: outputDigest,
      trap,
      fuel,
      nonce,
    })
    reveals.push({ lease: lease.id, output: inline ? output : null })
  }
  const document = signReceipts(identity, {
    v: first.result.isResumed ? 2 : 1,
    campaign,
    node: identity.id,
    consent: first.lease.consent,
    module: programDigestOf(first.data.signed.manifest),
    receipts,
  })
  return { document, reveals, unknown: [...unknown], refused }
}
