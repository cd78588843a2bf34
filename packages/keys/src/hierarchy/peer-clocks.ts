import { BoundedMap, type Clock, type NodeId } from '@askee/core'
import { CLOCK_SKEW } from './peer-keys.ts'

const TIME_BYTES = 8
const MAX_PEERS = 10_000

/**
 * Records which peers' clocks differed too much from this node's at their last contact. It only explains why they open no
 * session: a peer can lie about its time, and nothing shows which of the two clocks is wrong.
 */
export interface PeerClocks {
  /** This node's time, in milliseconds since 1970, as a big-endian 64-bit integer. */
  encodeTime(): Uint8Array
  /** Compares a peer's encoded time with this node's. Bytes of another length are ignored. */
  compare(peer: NodeId, time: Uint8Array): void
  record(peer: NodeId, isSkewed: boolean): void
  isSkewed(peer: NodeId): boolean
}

export function createPeerClocks(clock: Pick<Clock, 'now'>): PeerClocks {
  const skewed = new BoundedMap<NodeId, true>(MAX_PEERS)
  const record = (peer: NodeId, isSkewed: boolean): void => {
    if (isSkewed) skewed.set(peer, true)
    else skewed.delete(peer)
  }
  return {
    encodeTime() {
      const bytes = new Uint8Array(TIME_BYTES)
      new DataView(bytes.buffer).setBigInt64(0, BigInt(Math.round(clock.now())))
      return bytes
    },
    compare(peer, time) {
      if (time.byteLength !== TIME_BYTES) return
      const at = Number(new DataView(time.buffer, time.byteOffset).getBigInt64(0))
      record(peer, Math.abs(at - clock.now()) > CLOCK_SKEW)
    },
    record,
    isSkewed: (peer) => skewed.has(peer),
  }
}
