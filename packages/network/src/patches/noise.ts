import { createSecretKey, type KeyObject } from 'node:crypto'
import { Socket } from 'node:net'
import { noise } from '@chainsafe/libp2p-noise'

/** Message size from which libp2p-noise encrypts with `node:crypto` instead of JavaScript. */
const NATIVE_BYTES = 1200
/** High-water mark of a socket's batched writes: at this size the batch is flushed and the writer must wait. */
const BATCH_BYTES = 256 * 1024

type Cipher = (
  data: { readonly byteLength: number },
  nonce: Uint8Array,
  context: Uint8Array,
  key: Uint8Array | KeyObject,
  target?: Uint8Array,
) => unknown

/** libp2p's `noise` with cached key objects and batched socket writes. It is wire-compatible and uses much less CPU. */
export const fastNoiseEncrypter: ReturnType<typeof noise> = (components) => {
  const encrypter = noise()(components)
  const { crypto } = encrypter as unknown as { crypto: { encrypt: Cipher; decrypt: Cipher } }
  crypto.encrypt = withKeyObjects(crypto.encrypt)
  crypto.decrypt = withKeyObjects(crypto.decrypt)
  for (const name of ['secureInbound', 'secureOutbound'] as const) {
    const secure = encrypter[name].bind(encrypter)
    encrypter[name] = async (connection, options) => {
      const secured = await secure(connection, options)
      if ('socket' in connection && connection.socket instanceof Socket) batchWrites(connection.socket)
      avoidStackTraces(secured.connection)
      return secured
    }
  }
  return encrypter
}

const INCOMPLETE_LENGTH = new RangeError('the length prefix is incomplete')

/** Noise's decoder ends every read by throwing an error. Capturing its stack took a twentieth of a busy requester's CPU time. */
function avoidStackTraces(connection: object): void {
  const { decoder } = connection as { decoder: { lengthDecoder(data: { byteLength: number }): number } }
  const decode = decoder.lengthDecoder
  decoder.lengthDecoder = (data) => {
    if (data.byteLength < 2) throw INCOMPLETE_LENGTH
    return decode(data)
  }
}

/** Wraps a cipher to use cached `KeyObject`s, because parsing a raw key costs as much as encrypting a message. */
function withKeyObjects(cipher: Cipher): Cipher {
  const objects = new WeakMap<object, KeyObject>()
  return (data, nonce, context, key, target) => {
    if (data.byteLength < NATIVE_BYTES) return cipher(data, nonce, context, key, target)
    const object = objects.get(key) ?? createSecretKey(key as Uint8Array)
    objects.set(key, object)
    return cipher(data, nonce, context, object, target)
  }
}

/**
 * Combines all writes to a socket within one event loop tick into one system call. Without batching, each message needs one.
 */
function batchWrites(socket: Socket): void {
  const write = socket.write.bind(socket)
  // `socket.writableCorked` cannot replace this flag, because @libp2p/tcp also corks the socket during each message.
  let isBatching = false
  const flush = (): void => {
    if (!isBatching) return
    isBatching = false
    socket.uncork()
  }
  socket.write = (bytes: Uint8Array | string) => {
    if (!isBatching) {
      isBatching = true
      socket.cork()
      setImmediate(flush)
    }
    write(bytes)
    if (socket.writableLength >= BATCH_BYTES) flush()
    // The socket's own limit is lower, so `drain` follows whenever this is false.
    return socket.writableLength < BATCH_BYTES
  }
}
