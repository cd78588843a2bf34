import type { NodeId } from '@askee/core'
import { type Identity, type SignedDocument, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'
import {
  campaignIdField,
  consentIdField,
  digestField,
  fixedLengthBytesField,
  fuelField,
  leaseIdField,
  nodeIdField,
  trapCodeField,
} from './fields.ts'
import { MAX_BATCH_ENTRIES } from './names.ts'

const COMMITMENT_DOMAIN = 'askee/commitment/1'
const RECEIPTS_DOMAIN = 'askee/receipts/1'
const SETTLEMENT_DOMAIN = 'askee/settlement/1'

export const MAX_COMMITMENT_BYTES = 128 * 1024
/** Maximum receipts in one signed document. Receipts are batched because one signature each would double their cost. */
export const MAX_RECEIPTS_PER_DOCUMENT = 128
export const MAX_RECEIPTS_BYTES = 64 * 1024
export const MAX_SETTLEMENT_BYTES = 128 * 1024

const plainCommitmentSchema = z.strictObject({
  v: z.literal(1),
  campaign: campaignIdField,
  /** A batch of commitments under one signature. Signing each commitment separately would lower throughput by a tenth. */
  commitments: z
    .array(z.strictObject({ lease: leaseIdField, hash: digestField }))
    .min(1)
    .max(MAX_BATCH_ENTRIES),
})

/** Maximum commitments in one version 2 document, so that the document and its receipts fit into one gossip message. */
export const MAX_COMMITMENTS_PER_DOCUMENT = 128

const provableCommitmentSchema = z.strictObject({
  v: z.literal(2),
  campaign: campaignIdField,
  /** The campaign's deadline, an upper bound on the time of signing. */
  deadline: z.number().int().nonnegative(),
  commitments: z
    .array(z.strictObject({ lease: leaseIdField, input: digestField, hash: digestField }))
    .min(1)
    .max(MAX_COMMITMENTS_PER_DOCUMENT),
})

export const commitmentSchema = z.discriminatedUnion('v', [plainCommitmentSchema, provableCommitmentSchema])

export const receiptsSchema = z.strictObject({
  /**
   * Version 2 marks the receipts of tasks that resumed from other nodes' checkpoints. A marked receipt cannot be used in a
   * fraud proof, because the requester could have forged the checkpoint.
   */
  v: z.literal([1, 2]),
  campaign: campaignIdField,
  node: nodeIdField,
  consent: consentIdField,
  module: digestField,
  receipts: z
    .array(
      z.strictObject({
        task: z.number().int().nonnegative(),
        lease: leaseIdField,
        input: digestField,
        output: digestField,
        trap: trapCodeField,
        fuel: fuelField,
        /** The commitment's nonce, with which any third party can check the receipt against the commitment. */
        nonce: fixedLengthBytesField(32),
      }),
    )
    .min(1)
    .max(MAX_RECEIPTS_PER_DOCUMENT),
})

export const settlementSchema = z.strictObject({
  v: z.literal(1),
  campaign: campaignIdField,
  settlements: z
    .array(
      z.strictObject({
        lease: leaseIdField,
        /** The decision on the lease. `cancelled` means that the result is no longer needed, not that it was wrong. */
        outcome: z.enum(['accepted', 'rejected', 'cancelled']),
        credit: fuelField,
        /** Digest of the signed receipts that the credit is for (CMP-6). */
        receipt: digestField.nullable(),
      }),
    )
    .min(1)
    .max(MAX_BATCH_ENTRIES),
})

/** A signed batch of a worker's commitments to results. */
export type Commitment = z.output<typeof commitmentSchema>
export type PubliclyVerifiableCommitment = z.output<typeof provableCommitmentSchema>
/** A signed batch of receipts: which tasks a worker ran, under which consent, with which results (CMP-6). */
export type ReceiptBatch = z.output<typeof receiptsSchema>
export type Receipt = ReceiptBatch['receipts'][number]
/** The requester's decision and credit for each lease in a batch. */
export type Settlement = z.output<typeof settlementSchema>

export function signCommitment(identity: Identity, value: Commitment): Uint8Array {
  return signDocument(identity, COMMITMENT_DOMAIN, value)
}

/** @throws AskeeError `codec/*`, `signature/*` */
export function verifyCommitment(bytes: Uint8Array, signer: NodeId): SignedDocument<Commitment> {
  const limits = { maxBytes: MAX_COMMITMENT_BYTES, signer }
  return verifyDocument(bytes, COMMITMENT_DOMAIN, commitmentSchema, limits)
}

export function signReceipts(identity: Identity, value: ReceiptBatch): Uint8Array {
  return signDocument(identity, RECEIPTS_DOMAIN, value)
}

/** @throws AskeeError `codec/*`, `signature/*` */
export function verifyReceipts(bytes: Uint8Array, signer: NodeId): SignedDocument<ReceiptBatch> {
  return verifyDocument(bytes, RECEIPTS_DOMAIN, receiptsSchema, { maxBytes: MAX_RECEIPTS_BYTES, signer })
}

export function signSettlement(identity: Identity, value: Settlement): Uint8Array {
  return signDocument(identity, SETTLEMENT_DOMAIN, value)
}

/** @throws AskeeError `codec/*`, `signature/*` */
export function verifySettlement(bytes: Uint8Array, signer: NodeId): SignedDocument<Settlement> {
  const limits = { maxBytes: MAX_SETTLEMENT_BYTES, signer }
  return verifyDocument(bytes, SETTLEMENT_DOMAIN, settlementSchema, limits)
}
