import {
  AskeeError,
  type Clock,
  decode,
  encode,
  errorText,
  type Logger,
  type Mesh,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  type Startable,
  type Timers,
  type TopicName,
  type TopicRules,
  toHex,
} from '@askee/core'
import { z } from 'zod'
import type { TrustStore } from '../api.ts'
import { createCatchUp, SHORT_ID_BYTES, shortIdOf, shortIdSchema } from '../catch-up.ts'
import { decodeAndVerifyProof, encodeProof, MAX_PROOF_BYTES, type ProofVerifiers } from './proof.ts'
import { MAX_PROOFS } from './proof-table.ts'

/** Gossip topic for proofs of misbehavior. */
export const PROOFS_TOPIC: TopicName = '/askee/topic/proofs/1'
/** Protocol for requesting the proofs that the caller lacks. */
export const PROOFS_PROTOCOL: ProtocolName = '/askee/trust/proofs/1'

/** Maximum proofs per response, which keeps it within 1 MiB. */
const MAX_PROOFS_PER_RESPONSE = 16
/** Request timeout, enough for a full response over a third of 0.5 Mbit/s. */
const TIMEOUT_MS = 60_000
/** Number of responses needed to transfer a full proof table. */
const MAX_RESPONSES = Math.ceil(MAX_PROOFS / MAX_PROOFS_PER_RESPONSE)
export const LIMITS: ProtocolLimits = {
  maxRequestBytes: 64 + MAX_PROOFS * (SHORT_ID_BYTES + 1),
  maxResponseBytes: 64 + MAX_PROOFS_PER_RESPONSE * (MAX_PROOF_BYTES + 8),
  ratePerSecond: 1,
  burst: 2 * MAX_RESPONSES,
  concurrency: 1,
}
/** How many proofs per second one node may publish on average. Short bursts above this rate are allowed. */
const AUTHOR_RATE = 0.05
const AUTHOR_BURST = 20

export const requestSchema = z.strictObject({
  v: z.literal(1),
  known: z.array(shortIdSchema).max(MAX_PROOFS),
})
export const responseSchema = z.strictObject({
  proofs: z.array(z.instanceof(Uint8Array)).max(MAX_PROOFS_PER_RESPONSE),
})

export interface ProofTopicComponents {
  readonly book: Pick<TrustStore, 'wants'>
  readonly kinds: ProofVerifiers
}

/**
 * Returns the gossip topic for proofs with its validation rules, to pass to the mesh when the mesh is created. The sender of an
 * invalid proof is penalized. A proof that is already known, expired or of an unknown kind is dropped without penalty.
 */
export function createProofTopicRules(components: ProofTopicComponents): ReadonlyMap<TopicName, TopicRules> {
  const { book: store, kinds } = components
  const rules: TopicRules = {
    maxBytes: MAX_PROOF_BYTES,
    expectedRatePerSecond: 0.1,
    authorRatePerSecond: AUTHOR_RATE,
    authorBurst: AUTHOR_BURST,
    validate: ({ body }) => {
      try {
        return store.wants(decodeAndVerifyProof(body, kinds)) ? 'accept' : 'ignore'
      } catch (error) {
        if (!(error instanceof AskeeError)) throw error
        return error.code === 'trust/unknown-proof' ? 'ignore' : 'reject'
      }
    },
  }
  return new Map([[PROOFS_TOPIC, rules]])
}

export interface ProofExchangeComponents extends ProofTopicComponents {
  readonly mesh: Mesh
  readonly book: Pick<TrustStore, 'wants' | 'isolate' | 'convicted' | 'proofsOf'>
  /** Limits how many peers are asked for older proofs. Without it, each one is asked. */
  readonly clock?: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** Spreads proofs: new ones by gossip, older ones on request when peers connect. */
export interface ProofExchange extends Startable {
  /** Publishes the documents if they form a valid proof. The returned promise never rejects. */
  publish(kind: string, documents: readonly Uint8Array[]): Promise<void>
}

export function createProofExchange(components: ProofExchangeComponents): ProofExchange {
  const { mesh, book: store, kinds, logger } = components
  const cleanup: (() => void)[] = []

  /** Applies a proof and returns whether it was new. */
  const accept = (bytes: Uint8Array): boolean => {
    const proof = decodeAndVerifyProof(bytes, kinds)
    if (!store.isolate(proof)) return false
    logger.info({ node: proof.node, kind: proof.kind }, 'a computer was proven to contradict itself')
    return true
  }

  const fetchProofs = async (peer: NodeId, signal: AbortSignal): Promise<void> => {
    const { maxResponseBytes } = LIMITS
    let isNew = true
    for (let responses = 0; isNew && responses < MAX_RESPONSES && !signal.aborted; responses++) {
      const known = store.convicted().map(shortIdOf)
      const body = encode({ v: 1, known })
      const response = await mesh.request(peer, PROOFS_PROTOCOL, body, {
        signal,
        maxResponseBytes,
        timeout: TIMEOUT_MS,
      })
      const { proofs } = decode(response, responseSchema, maxResponseBytes)
      isNew = proofs.map(accept).includes(true)
    }
  }
  const catchUp = createCatchUp(components, fetchProofs)

  const publish: ProofExchange['publish'] = async (kind, documents) => {
    try {
      const bytes = encodeProof(kind, documents)
      if (!store.wants(decodeAndVerifyProof(bytes, kinds))) return
      await mesh.publish(PROOFS_TOPIC, bytes).catch((cause: unknown) => {
        const error = errorText(cause)
        logger.debug({ error }, 'a proof could not be published; peers can still request it')
      })
      accept(bytes)
    } catch (cause) {
      const error = errorText(cause)
      logger.debug({ kind, error }, 'the documents are not a proof that others can verify')
    }
  }
  return {
    async start() {
      cleanup.push(
        mesh.subscribe(PROOFS_TOPIC, ({ body }) => void accept(body)),
        mesh.handle(PROOFS_PROTOCOL, LIMITS, async ({ body }) => {
          const { known } = decode(body, requestSchema, LIMITS.maxRequestBytes)
          const knownIds = new Set(known.map(toHex))
          const missing = store.convicted().filter((node) => !knownIds.has(toHex(shortIdOf(node))))
          return encode({ proofs: [...store.proofsOf(missing.slice(0, MAX_PROOFS_PER_RESPONSE))] })
        }),
      )
      await catchUp.start()
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
      await catchUp.stop()
    },
    publish,
  }
}
