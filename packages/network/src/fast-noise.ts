import { createSecretKey, type KeyObject } from 'node:crypto'
import { Socket } from 'node:net'
import { noise } from '@chainsafe/libp2p-noise'

/** From this size on, libp2p-noise passes a message and its key to `node:crypto`. */
const NATIVE_BYTES = 1200
/** Corked bytes at which a socket is flushed at once, and unsent bytes at which its writer must wait. */
const BATCH_BYTES = 256 * 1024

type Cipher = (
  data: { readonly byteLength: number },
  nonce: Uint8Array,
  context: Uint8Array,
  key: Uint8Array | KeyObject,
  target?: Uint8Array,
) => unknown

/** Noise, with two changes that leave the bytes on the wire as they are but save much of the CPU time of a large transfer. */
export const fastNoise: ReturnType<typeof noise> = (components) => {
  const encrypter = noise()(components)
  const { crypto } = encrypter as unknown as { crypto: { encrypt: Cipher; decrypt: Cipher } }
  crypto.encrypt = withKeyObjects(crypto.encrypt)
  crypto.decrypt = withKeyObjects(crypto.decrypt)
  for (const name of ['secureInbound', 'secureOutbound'] as const) {
    const secure = encrypter[name].bind(encrypter)
    encrypter[name] = async (connection, options) => {
      const secured = await secure(connection, options)
      if ('socket' in connection && connection.socket instanceof Socket) batchWrites(connection.socket)
      return secured
    }
  }
  return encrypter
}

/** Given a key as raw bytes, Node takes about as long to recognize that as to encrypt a full message. */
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
 * Sends the writes of one turn of the event loop in one system call. libp2p writes each message in four parts, and yamux
 * acknowledges each with two more.
 */
function batchWrites(socket: Socket): void {
  const write = socket.write.bind(socket)
  socket.write = (bytes: Uint8Array | string) => {
    if (socket.writableCorked === 0) {
      socket.cork()
      setImmediate(() => socket.uncork())
    }
    write(bytes)
    if (socket.writableLength >= BATCH_BYTES) socket.uncork()
    // The socket's own limit is lower, so `drain` follows whenever this is false.
    return socket.writableLength < BATCH_BYTES
  }
}
