import { type Receipt, type ReceiptBatch, verifyReceipts } from '@askee/compute-protocol/documents'
import { revealResponseSchema } from '@askee/compute-protocol/messages'
import { MAX_MESSAGE_BYTES } from '@askee/compute-protocol/names'
import { digestOfResultClaim } from '@askee/compute-protocol/result'
import { programDigestOf } from '@askee/compute-protocol/shared-image'
import { decode, digestOf, type LeaseId, type NodeId, toHex } from '@askee/core'
import type { Campaign } from '../campaigns/campaign.ts'
import type { RevealedResult } from '../coordinator/state/events.ts'

export interface RevealResponse {
  /** The signed receipts. */
  readonly document: Uint8Array
  /** Reveals with inline outputs, and those outputs. */
  readonly inline: { readonly reveals: RevealedResult[]; readonly outputs: Uint8Array[] }
  /** Reveals whose outputs were too large to send inline, and must be fetched as blocks. */
  readonly large: RevealedResult[]
  /** Leases that the worker refused, does not know, or revealed with an invalid output. */
  readonly lost: { lease: LeaseId; reason: string }[]
  /** Requested leases that the response does not cover. They are requested again. */
  readonly left: Set<LeaseId>
}

/**
 * Parses and verifies a worker's reveal response. Receipts must be signed by the worker and match the assignment's
 * lease, task, module, input and consent. Each inline output must match the digest in its receipt.
 * @throws AskeeError `codec/*`, `signature/*` if the response is malformed or wrongly signed
 */
export function parseRevealResponse(
  campaign: Campaign,
  node: NodeId,
  asked: readonly LeaseId[],
  body: Uint8Array,
): RevealResponse {
  const answer = decode(body, revealResponseSchema, MAX_MESSAGE_BYTES)
  const left = new Set(asked)
  const out: RevealResponse = {
    document: answer.document ?? new Uint8Array(),
    inline: { reveals: [], outputs: [] },
    large: [],
    lost: [],
    left,
  }
  for (const lease of answer.unknown) {
    if (left.delete(lease)) out.lost.push({ lease, reason: 'unknown-to-worker' })
  }
  for (const { lease, code } of answer.refused) {
    // Any refusal other than a consent error counts as withholding.
    const reason = code.startsWith('consent/') ? code : 'withheld'
    if (left.delete(lease)) out.lost.push({ lease, reason })
  }
  if (answer.document !== null) {
    const receipts = verifyReceipts(answer.document, node).value
    const outputs = new Map(answer.reveals.map(({ lease, output }) => [lease, output]))
    for (const receipt of receipts.receipts) {
      if (!matchesLease(campaign, node, receipts, receipt) || !left.delete(receipt.lease)) continue
      const bytes = outputs.get(receipt.lease) ?? null
      if (bytes === null) out.large.push(asReveal(receipts, receipt))
      else if (isOutput(campaign, receipt, bytes)) {
        out.inline.outputs.push(bytes)
        out.inline.reveals.push(asReveal(receipts, receipt))
      } else out.lost.push({ lease: receipt.lease, reason: 'output-missing' })
    }
  }
  return out
}

function isOutput(campaign: Campaign, { output }: Receipt, bytes: Uint8Array): boolean {
  return bytes.byteLength <= campaign.signed.manifest.resources.outputBytes && digestOf(bytes) === output
}

function matchesLease(campaign: Campaign, node: NodeId, receipts: ReceiptBatch, receipt: Receipt): boolean {
  const { id, manifest } = campaign.signed
  const lease = campaign.state.leases.get(receipt.lease)
  return (
    lease !== undefined &&
    lease.node === node &&
    receipts.node === node &&
    receipts.consent === lease.consent &&
    receipts.campaign === id &&
    receipts.module === programDigestOf(manifest) &&
    receipt.task === lease.task &&
    receipt.input === campaign.inputs[lease.task] &&
    receipt.fuel <= manifest.resources.fuel
  )
}

function asReveal({ v, module }: ReceiptBatch, receipt: Receipt): RevealedResult {
  const { lease, input, output, trap, fuel, nonce } = receipt
  return {
    lease,
    vote: { output, trap, fuel: fuel.toString() },
    claim: digestOfResultClaim({ module, input, output, trap, fuel }),
    nonce: toHex(nonce),
    ...(v === 2 && { isResumed: true }),
  }
}
