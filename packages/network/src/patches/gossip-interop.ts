import { AskeeError } from '@askee/core'
import type { GossipSub } from '@libp2p/gossipsub'
import { MAX_GOSSIP_BYTES } from '../defaults.ts'

/** Bytes allowed for the author, sequence number, signature and topic around a message body. */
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

/** gossipsub internals that are not part of its public interface. */
interface GossipSubInternals {
  /** Tracks outstanding IWANT promises per peer. */
  readonly gossipTracer?: { deliverMessage(id: string): void }
  readonly seenCache?: { put(id: string): void }
  sendRpc?(peer: string, rpc: Rpc): boolean
}

/** Length of the prefix before the public key in a peer id. go-libp2p's default message ids include it; js-libp2p's do not. */
const PEER_ID_PREFIX_BYTES = 2

/** Returns the message's default ids in gossipsub's string form: base64 without padding. */
function defaultIds(from: Uint8Array, seqno: Uint8Array): string[] {
  return [from, from.subarray(PEER_ID_PREFIX_BYTES)].map((author) =>
    Buffer.concat([author, seqno]).toString('base64').replace(/=+$/, ''),
  )
}

/** Encodes a message's sequence number as it is sent: a big-endian u64. */
export function encodeSequenceNumber(sequenceNumber: bigint): Uint8Array {
  const seqno = Buffer.alloc(8)
  seqno.writeBigUInt64BE(sequenceNumber)
  return seqno
}

/**
 * Patches gossipsub to interoperate with other implementations.
 * - Large RPCs are split, because go-libp2p ignores a peer that sends over 1 MiB in one RPC.
 * - Received messages are also marked as seen under libp2p's default id (author and sequence number), by which other
 *   implementations advertise them. Otherwise gossipsub would request them repeatedly, and lower an honest peer's score.
 * @returns a function to call for each message as it arrives, which settles the requests for its default id
 * @throws AskeeError `mesh/internal` if gossipsub's internals have changed
 */
export function patchGossipForInterop(pubsub: GossipSub): (message: WireMessage) => void {
  const internals = pubsub as unknown as GossipSubInternals
  const send = internals.sendRpc?.bind(pubsub)
  if (send === undefined || internals.gossipTracer === undefined || internals.seenCache === undefined) {
    throw new AskeeError('mesh/internal', 'expected the internals of gossipsub, received another version')
  }
  // The signature is valid. Stop requesting the message and settle any repeated requests for it.
  pubsub.addEventListener('gossipsub:message', ({ detail: { msg } }) => {
    if (msg.type !== 'signed') return
    for (const id of defaultIds(msg.from.toMultihash().bytes, encodeSequenceNumber(msg.sequenceNumber))) {
      internals.seenCache?.put(id)
      internals.gossipTracer?.deliverMessage(id)
    }
  })
  internals.sendRpc = (peer, rpc) => {
    const [first = [], ...rest] = splitIntoBatches(rpc.messages)
    // Subscriptions and control messages go with the first batch.
    return (
      send(peer, { ...rpc, messages: first }) &&
      rest.every((messages) => send(peer, { subscriptions: [], messages }))
    )
  }
  return ({ from, seqno }) => {
    if (from && seqno) for (const id of defaultIds(from, seqno)) internals.gossipTracer?.deliverMessage(id)
  }
}

/** Splits messages into batches that are no larger than the maximum message size. */
export function splitIntoBatches<M extends WireMessage>(messages: readonly M[]): M[][] {
  const batches: M[][] = []
  let remaining = 0
  for (const message of messages) {
    const bytes = (message.data?.byteLength ?? 0) + ENVELOPE_BYTES / 2
    if (bytes > remaining) {
      batches.push([])
      remaining = MAX_GOSSIP_BYTES
    }
    batches.at(-1)?.push(message)
    remaining -= bytes
  }
  return batches
}
