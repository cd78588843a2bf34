import { type Clock, type NodeId, sha256, type TopicName, type TopicRules } from '@askee/core'
import { type GossipsubOpts, gossipsub, StrictSign } from '@libp2p/gossipsub'
import { MAX_GOSSIP_RPC_BYTES } from './defaults.ts'
import { PRUNE_BACKOFF_MS, patchGossipForCrowds } from './patches/gossip-crowds.ts'
import { encodeSequenceNumber, patchGossipForInterop } from './patches/gossip-interop.ts'
import { peerScoreOptions } from './scoring.ts'

const MESSAGE_ID_BYTES = 20
/** Time for a peer to deliver an advertised message before its score drops. It is generous, as this node may cause the delay. */
const IWANT_TIMEOUT_MS = 30_000

/** Creates the gossipsub service, overriding its unsafe defaults. */
export function createGossipService(
  topics: ReadonlyMap<TopicName, TopicRules>,
  clock: Clock,
  isExcluded?: (peer: NodeId) => boolean,
): ReturnType<typeof gossipsub> {
  let onArrival: ReturnType<typeof patchGossipForInterop> | undefined
  const create = gossipsub({
    globalSignaturePolicy: StrictSign,
    // Without it every duplicate is verified before it is recognized: 2.5 times the CPU.
    fastMsgIdFn: (message) => {
      onArrival?.(message)
      return gossipMessageId(message.topic, message.from, message.seqno, message.data).toString('latin1')
    },
    // Explicit, because the defaults of js, go and rust differ.
    msgIdFn,
    allowedTopics: [...topics.keys()],
    asyncValidation: true,
    emitSelf: false,
    allowPublishToZeroTopicPeers: true,
    fallbackToFloodsub: false,
    doPX: false,
    pruneBackoff: PRUNE_BACKOFF_MS,
    // The tags are for libp2p's pruner, and cost a write to the peer store for each topic of each peer.
    tagMeshPeers: false,
    // Advertise messages to six peers, instead of a quarter of all peers.
    gossipFactor: 0,
    // Encode a message once, instead of once for each peer.
    batchPublish: true,
    maxInboundDataLength: MAX_GOSSIP_RPC_BYTES,
    gossipsubIWantFollowupMs: IWANT_TIMEOUT_MS,
    ...peerScoreOptions(topics, isExcluded),
  })
  return (components) => {
    const pubsub = create(components)
    onArrival = patchGossipForInterop(pubsub)
    patchGossipForCrowds(pubsub, clock)
    return pubsub
  }
}

type Bytes = Uint8Array | undefined | null

/** Computes a gossip message's id: the first 20 bytes of sha256(topic ‖ from ‖ seqno as big-endian u64 ‖ data). */
export function gossipMessageId(topic: string, from: Bytes, seqno: Bytes, data: Bytes): Buffer {
  return sha256(topic, from ?? '', seqno ?? '', data ?? '').subarray(0, MESSAGE_ID_BYTES)
}

const msgIdFn: NonNullable<GossipsubOpts['msgIdFn']> = (message) => {
  if (message.type !== 'signed') return gossipMessageId(message.topic, undefined, undefined, message.data)
  const seqno = encodeSequenceNumber(message.sequenceNumber)
  return gossipMessageId(message.topic, message.from.toMultihash().bytes, seqno, message.data)
}
