import {
  AskeeError,
  BoundedMap,
  decode,
  encode,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timers,
} from '@askee/core'
import { createBackgroundTasks } from './background.ts'
import { evidenceDigest, type ForkEvidence, MAX_EVIDENCE_BYTES, verifyForkEvidence } from './evidence.ts'
import type { EvidenceStore } from './evidence-store.ts'
import { EVIDENCE_PROTOCOL, EVIDENCE_PROTOCOL_LIMITS, evidenceResponseSchema } from './protocol.ts'

/** How many of the newest pieces of fork evidence are sent to a peer when it connects. */
const PROOFS_PER_PEER = 8
/** Interval at which fork evidence is resent to peers that did not accept it, for example because they were still starting. */
const RETRY_MS = 30_000
/** Maximum size of the set that remembers which evidence was sent to which peer. */
const MAX_SENT = 10_000

export interface EvidenceExchangeComponents {
  readonly mesh: Mesh
  readonly book: EvidenceStore
  readonly timers: Timers
  readonly logger: Logger
}

/**
 * Exchanges fork evidence with connected peers, including the owner of the forked log. Received evidence is verified without any
 * other data. New evidence is forwarded, so that it reaches the log's other witnesses.
 */
export function createEvidenceExchange(
  { mesh, book: store, timers, logger }: EvidenceExchangeComponents,
  { retryPeriod = RETRY_MS }: { readonly retryPeriod?: Milliseconds } = {},
): Startable {
  const sent = new BoundedMap<string, true>(MAX_SENT)
  /** The connected peers to which evidence must be sent again. */
  const failed = new Set<NodeId>()
  const { cleanup, signal, track, stop } = createBackgroundTasks(logger, 'evidence could not be read')

  const send = async (peer: NodeId, evidence: ForkEvidence): Promise<void> => {
    const key = `${peer}/${evidenceDigest(evidence)}`
    if (sent.has(key)) return
    sent.set(key, true)
    try {
      const bytes = await mesh.request(peer, EVIDENCE_PROTOCOL, evidence.bytes, { signal })
      decode(bytes, evidenceResponseSchema, EVIDENCE_PROTOCOL_LIMITS.maxResponseBytes)
    } catch (error) {
      sent.delete(key)
      if (mesh.isConnected(peer)) failed.add(peer)
      logger.debug({ peer, error: errorText(error) }, 'a peer did not accept evidence')
    }
  }
  const sendNewest = async (peers: readonly NodeId[]): Promise<void> => {
    const newest = peers.length === 0 ? [] : store.list(PROOFS_PER_PEER)
    for (const evidence of newest) for (const peer of peers) await send(peer, evidence)
  }

  return {
    async start() {
      cleanup.push(
        mesh.handle(EVIDENCE_PROTOCOL, EVIDENCE_PROTOCOL_LIMITS, async ({ from, body }) => {
          if (body.byteLength > MAX_EVIDENCE_BYTES) {
            throw new AskeeError('audit/evidence', `evidence has at most ${MAX_EVIDENCE_BYTES} bytes`)
          }
          return encode({ state: store.add(verifyForkEvidence(body), from) })
        }),
        store.onNew((evidence) => {
          for (const peer of mesh.peers()) if (peer !== evidence.source) track(send(peer, evidence))
        }),
        mesh.onPeer((peer, state) => {
          if (state === 'connected') track(sendNewest([peer]))
          else failed.delete(peer)
        }),
        timers.every(retryPeriod, () => {
          const peers = [...failed]
          failed.clear()
          track(sendNewest(peers))
        }),
      )
      track(sendNewest(mesh.peers()))
    },
    stop,
  }
}
