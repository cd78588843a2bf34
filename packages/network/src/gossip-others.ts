import { AskeeError } from '@askee/core'
import type { GossipSub } from '@libp2p/gossipsub'
import { MAX_GOSSIP_BYTES } from './defaults.ts'

/** Room for author, sequence number, signature and topic around a message's body. */
const ENVELOPE_BYTES = 1024

interface WireMessage {
  readonly from?: Uint8Array
  readonly seqno?: Uint8Array
  readonly data?: Uint8Array
}

interface Rpc {
  readonly subscriptions: readonly unknown[]
  readonly messages: readonly WireMessage[]
}

/** What gossipsub's implementation has beyond its interface. */
interface GossipSubInside {
  /** Which peer owes which message. */
  readonly gossipTracer?: { deliverMessage(id: string): void }
  readonly seenCache?: { put(id: string): void }
  sendRpc?(peer: string, rpc: Rpc): boolean
}

/**
 * Knows what arrived also by the usual message ids of libp2p (author ‖ sequence number). Peers that use them offer messages by those
 * ids. Looked for under ours alone, a message would be asked for again and again and count as never delivered, which lowers the
 * score of an honest peer.
 */
export class OtherIds {
  #inside: GossipSubInside | undefined

  watch(pubsub: GossipSub, inside: GossipSubInside): void {
    this.#inside = inside
    // Its signature holds: from now on nobody is asked for it, and who was asked again meanwhile owes nothing.
    pubsub.addEventListener('gossipsub:message', ({ detail: { msg } }) => {
      if (msg.type !== 'signed') return
      const seqno = Buffer.alloc(8)
      seqno.writeBigUInt64BE(msg.sequenceNumber)
      for (const id of usualIds(msg.from.toMultihash().bytes, seqno)) {
        inside.seenCache?.put(id)
        inside.gossipTracer?.deliverMessage(id)
      }
    })
  }

  arrived({ from, seqno }: WireMessage): void {
    if (from && seqno) for (const id of usualIds(from, seqno)) this.#inside?.gossipTracer?.deliverMessage(id)
  }
}

/** An id begins with the author's peer id in go-libp2p, and in js-libp2p with its key, which is the peer id without these. */
const PEER_ID_PREFIX_BYTES = 2

/** As gossipsub writes ids: base64 without padding. */
function usualIds(from: Uint8Array, seqno: Uint8Array): string[] {
  return [from, from.subarray(PEER_ID_PREFIX_BYTES)].map((author) =>
    Buffer.concat([author, seqno]).toString('base64').replace(/=+$/, ''),
  )
}

/**
 * Makes gossipsub bear with nodes of other makes and versions. An answer to a peer that missed much leaves in pieces: go-libp2p
 * takes 1 MiB at once and an older Askee one message of the largest size, and both hear nothing more of who sends more.
 * @throws AskeeError `mesh/internal` when gossipsub is built otherwise
 */
export function interoperable<T extends GossipSub>(pubsub: T, others: OtherIds): T {
  const inside = pubsub as unknown as GossipSubInside
  const send = inside.sendRpc?.bind(pubsub)
  if (send === undefined || inside.gossipTracer === undefined || inside.seenCache === undefined) {
    throw new AskeeError('mesh/internal', 'expected the internals of gossipsub, received another version')
  }
  others.watch(pubsub, inside)
  inside.sendRpc = (peer, rpc) => {
    const [first = [], ...rest] = inPieces(rpc.messages)
    // Everything that is no message goes with the first piece.
    return (
      send(peer, { ...rpc, messages: first }) &&
      rest.every((messages) => send(peer, { subscriptions: [], messages }))
    )
  }
  return pubsub
}

/** Splits messages so that no piece is larger than one message may be. */
export function inPieces<M extends WireMessage>(messages: readonly M[]): M[][] {
  const pieces: M[][] = []
  let room = 0
  for (const message of messages) {
    const bytes = (message.data?.byteLength ?? 0) + ENVELOPE_BYTES / 2
    if (bytes > room) {
      pieces.push([])
      room = MAX_GOSSIP_BYTES
    }
    pieces.at(-1)?.push(message)
    room -= bytes
  }
  return pieces
}
