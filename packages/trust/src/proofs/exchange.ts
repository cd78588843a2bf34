import { createHash } from 'node:crypto'
import {
  AskeeError,
  decode,
  encode,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  type Startable,
  type Timers,
  type TopicName,
  type TopicRules,
} from '@askee/core'
import { z } from 'zod'
import type { TrustBook } from '../book.ts'
import { encodeProof, MAX_PROOF_BYTES, openProof, type ProofKinds } from './proof.ts'
import { MAX_PROOFS } from './shelf.ts'

/** Where proofs are told. */
export const PROOFS_TOPIC: TopicName = '/askee/topic/proofs/1'
/** Asks a node for the proofs that the asking one does not have. */
export const PROOFS_PROTOCOL: ProtocolName = '/askee/trust/proofs/1'

/** Proofs in one answer: 1 MiB at most. */
const MAX_TOLD = 16
/** Answers that hold all proofs there can be. */
const MAX_ANSWERS = Math.ceil(MAX_PROOFS / MAX_TOLD)
/** Of a node's name, so that what is known fits into a small question. */
const NAME_BYTES = 8
const LIMITS: ProtocolLimits = {
  maxRequestBytes: 64 + MAX_PROOFS * (NAME_BYTES + 1),
  maxResponseBytes: 64 + MAX_TOLD * (MAX_PROOF_BYTES + 8),
  ratePerSecond: 1,
  burst: 2 * MAX_ANSWERS,
  concurrency: 1,
}
/** Until a peer that did not answer is asked again: it may be starting. Each time twice as long, a minute in all. */
const FIRST_PAUSE: Milliseconds = 1000
const LAST_PAUSE: Milliseconds = 32_000
/** Who finds one node out after the other. */
const AUTHOR_RATE = 0.05
const AUTHOR_BURST = 20

const questionSchema = z.strictObject({
  v: z.literal(1),
  known: z.array(z.instanceof(Uint8Array).refine((name) => name.byteLength === NAME_BYTES)).max(MAX_PROOFS),
})
const answerSchema = z.strictObject({ proofs: z.array(z.instanceof(Uint8Array)).max(MAX_TOLD) })

export interface ProofTopicParts {
  readonly book: Pick<TrustBook, 'wants'>
  readonly kinds: ProofKinds
}

/**
 * The topic of proofs with its rules, to be declared when the mesh is made. What proves nothing is rejected at its author's cost. What is known, over, or
 * of a kind that is unknown here goes no further, without blame.
 */
export function proofTopics({ book, kinds }: ProofTopicParts): ReadonlyMap<TopicName, TopicRules> {
  const rules: TopicRules = {
    maxBytes: MAX_PROOF_BYTES,
    expectedRatePerSecond: 0.1,
    authorRatePerSecond: AUTHOR_RATE,
    authorBurst: AUTHOR_BURST,
    validate: ({ body }) => {
      try {
        return book.wants(openProof(body, kinds)) ? 'accept' : 'ignore'
      } catch (error) {
        if (!(error instanceof AskeeError)) throw error
        return error.code === 'trust/unknown-proof' ? 'ignore' : 'reject'
      }
    },
  }
  return new Map([[PROOFS_TOPIC, rules]])
}

export interface ProofExchangeComponents extends ProofTopicParts {
  readonly mesh: Mesh
  readonly book: Pick<TrustBook, 'wants' | 'isolate' | 'convicted' | 'proofsOf'>
  readonly timers: Timers
  readonly logger: Logger
}

/** Carries proofs between nodes: news by gossip, and to those who come later when they ask. */
export interface ProofExchange extends Startable {
  /** Tells everybody, if the documents prove something to others. Never rejects. */
  tell(kind: string, documents: readonly Uint8Array[]): Promise<void>
}

export function createProofExchange(components: ProofExchangeComponents): ProofExchange {
  const { mesh, book, kinds, timers, logger } = components
  const cleanup: (() => void)[] = []
  const stopping = new AbortController()
  const running = new Set<Promise<void>>()

  /** Whether it was new. */
  const take = (bytes: Uint8Array): boolean => {
    const proof = openProof(bytes, kinds)
    if (!book.isolate(proof)) return false
    logger.info({ node: proof.node, kind: proof.kind }, 'a node was proven to contradict itself')
    return true
  }

  const askFor = async (peer: NodeId): Promise<void> => {
    const { signal } = stopping
    const { maxResponseBytes } = LIMITS
    let isNew = true
    for (let answers = 0; isNew && answers < MAX_ANSWERS && !signal.aborted; answers++) {
      const known = book.convicted().map(nameOf)
      const body = encode({ v: 1, known })
      const answer = await mesh.request(peer, PROOFS_PROTOCOL, body, { signal, maxResponseBytes })
      const { proofs } = decode(answer, answerSchema, maxResponseBytes)
      isNew = proofs.map(take).includes(true)
    }
  }
  const askUntilAnswered = async (peer: NodeId): Promise<void> => {
    for (let pause = FIRST_PAUSE; pause <= LAST_PAUSE && mesh.peers().includes(peer); pause *= 2) {
      try {
        return await askFor(peer)
      } catch (error) {
        logger.debug({ peer, error: errorText(error) }, 'a peer did not answer the request for proofs')
      }
      await timers.sleep(pause, stopping.signal)
    }
  }
  const ask = (peer: NodeId): void => {
    const done = askUntilAnswered(peer)
      .catch(() => undefined)
      .finally(() => running.delete(done))
    running.add(done)
  }

  return {
    async start() {
      cleanup.push(
        mesh.subscribe(PROOFS_TOPIC, ({ body }) => void take(body)),
        mesh.handle(PROOFS_PROTOCOL, LIMITS, async ({ body }) => {
          const { known } = decode(body, questionSchema, LIMITS.maxRequestBytes)
          const names = new Set(known.map((name) => Buffer.from(name).toString('hex')))
          const missing = book
            .convicted()
            .filter((node) => !names.has(Buffer.from(nameOf(node)).toString('hex')))
          return encode({ proofs: [...book.proofsOf(missing.slice(0, MAX_TOLD))] })
        }),
        mesh.onPeer((peer, state) => {
          if (state === 'connected') ask(peer)
        }),
      )
      for (const peer of mesh.peers()) ask(peer)
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
      stopping.abort()
      await Promise.all(running)
    },
    async tell(kind, documents) {
      try {
        const bytes = encodeProof(kind, documents)
        if (!book.wants(openProof(bytes, kinds))) return
        await mesh.publish(PROOFS_TOPIC, bytes).catch((error: unknown) => {
          logger.debug(
            { error: errorText(error) },
            'a proof could not be published; peers can still request it',
          )
        })
        take(bytes)
      } catch (error) {
        logger.debug(
          { kind, error: errorText(error) },
          'the documents are not a proof that others can verify',
        )
      }
    },
  }
}

function nameOf(node: NodeId): Uint8Array {
  return Uint8Array.from(createHash('sha256').update(node).digest().subarray(0, NAME_BYTES))
}
