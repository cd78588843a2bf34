import { AskeeError, bytesEqual, type NodeId, type Timestamp } from '@askee/core'
import { type Identity, readDocumentSigner, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'
import { buildEvidence, type Evidence, REPUTATION_CRITERIA } from '../evidence.ts'
import type { ProvenOffender } from '../proofs/proof.ts'

const DOMAIN = 'askee/report/1'
/** Maximum number of nodes in one report. */
export const MAX_REPORTED_NODES = 300
/** Maximum size of a signed report, small enough that two conflicting reports fit into one proof of misbehavior. */
export const MAX_REPORT_BYTES = 30 * 1024
/** Maximum value of a count in a report. Larger counts would add no information. */
const MAX_COUNT = 65_535

const count = z.number().int().min(0).max(MAX_COUNT)
const entrySchema = z.strictObject({
  node: z.string().max(64),
  counts: z.array(count).length(2 * REPUTATION_CRITERIA.length),
})
export const reportSchema = z.strictObject({
  v: z.literal(1),
  at: z.number().int().min(0).max(Number.MAX_SAFE_INTEGER),
  nodes: z.array(entrySchema).max(MAX_REPORTED_NODES),
})

/** One observer's evidence about other nodes. A later report of the same observer replaces it. */
export interface Report {
  readonly observer: NodeId
  readonly at: Timestamp
  readonly nodes: ReadonlyMap<NodeId, Evidence>
}

/** Signs a report. Counts are rounded, because exact time-decayed counts would reveal when each result arrived. */
export function signReport(
  identity: Identity,
  at: Timestamp,
  seen: readonly { readonly node: NodeId; readonly evidence: Evidence }[],
): Uint8Array {
  const whole = (value: number): number => Math.min(MAX_COUNT, Math.round(value))
  const nodes = seen.slice(0, MAX_REPORTED_NODES).map(({ node, evidence }) => ({
    node,
    counts: REPUTATION_CRITERIA.flatMap((name) => [whole(evidence[name].good), whole(evidence[name].bad)]),
  }))
  return signDocument(identity, DOMAIN, { v: 1, at, nodes })
}

/** @throws AskeeError `codec/*`, `signature/*` */
export function verifyReport(bytes: Uint8Array, observer?: NodeId): Report {
  const options = { maxBytes: MAX_REPORT_BYTES, ...(observer === undefined ? {} : { signer: observer }) }
  const { signer, value } = verifyDocument(bytes, DOMAIN, reportSchema, options)
  const nodes = new Map<NodeId, Evidence>()
  for (const { node, counts } of value.nodes) {
    // Ignore self-reports.
    if (node === signer) continue
    const evidence = buildEvidence(value.at, (criterion) => {
      const index = 2 * REPUTATION_CRITERIA.indexOf(criterion)
      return { good: counts[index] as number, bad: counts[index + 1] as number }
    })
    nodes.set(node as NodeId, evidence)
  }
  return { observer: signer, at: value.at, nodes }
}

/**
 * Verifies that an observer equivocated: it signed two different reports with the same timestamp.
 * @throws AskeeError `trust/no-proof`, `codec/*`, `signature/*`
 */
export function verifyConflictingReports(documents: readonly Uint8Array[]): ProvenOffender {
  const [first, second] = documents
  if (first === undefined || second === undefined || documents.length !== 2) {
    throw new AskeeError('trust/no-proof', `expected two reports, received ${documents.length} documents`)
  }
  const node = readDocumentSigner(first)
  const { at } = verifyReport(first, node)
  if (verifyReport(second, node).at !== at || bytesEqual(first, second)) {
    throw new AskeeError('trust/no-proof', 'the two reports do not contradict each other')
  }
  return { node, at }
}
