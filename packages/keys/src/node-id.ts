import { AskeeError, concat, type NodeId, orUndefined } from '@askee/core'
import { base58btc } from 'multiformats/bases/base58'
import { orFail } from './errors.ts'

/**
 * The bytes before the Ed25519 key in a libp2p peer ID: an identity multihash header (0x00, length 36) and the header
 * of the protobuf `PublicKey` (libp2p specification "peer-ids").
 */
const PREFIX = Uint8Array.of(0x00, 0x24, 0x08, 0x01, 0x12, 0x20)

/** The libp2p peer ID of a 32-byte Ed25519 public key. */
export function nodeIdFromPublicKey(publicKey: Uint8Array): NodeId {
  if (publicKey.byteLength !== 32) {
    throw new AskeeError('keys/public-key', `expected 32 bytes, received ${publicKey.byteLength}`)
  }
  return base58btc.baseEncode(concat(PREFIX, publicKey)) as NodeId
}

/**
 * The 32-byte Ed25519 key inside a node id; anything that is not the peer id of an Ed25519 key is refused.
 * @throws AskeeError `keys/node-id`
 */
export function publicKeyFromNodeId(nodeId: string): Uint8Array {
  const bytes = orFail('keys/node-id', 'expected a peer id in base58btc', () => {
    if (nodeId.length > 64) throw new RangeError('too long')
    return base58btc.baseDecode(nodeId)
  })
  const fits = bytes.byteLength === PREFIX.byteLength + 32 && PREFIX.every((byte, i) => bytes[i] === byte)
  if (!fits) throw new AskeeError('keys/node-id', 'expected the peer id of an Ed25519 key (12D3KooW…)')
  return bytes.subarray(PREFIX.byteLength)
}

export function isNodeId(value: unknown): value is NodeId {
  return typeof value === 'string' && orUndefined(() => publicKeyFromNodeId(value)) !== undefined
}
