/** The calls of `node:crypto` that the shared packages make. They are synchronous, which rules out WebCrypto. */
import { ed25519, x25519 } from '@noble/curves/ed25519.js'
import { p256 } from '@noble/curves/nist.js'
import { hkdf } from '@noble/hashes/hkdf.js'
import { sha256 } from '@noble/hashes/sha2.js'

type Data = Uint8Array | string
type KeyType = 'secret' | 'ed25519' | 'x25519' | 'ec'
type Jwk = { x: string; y: string; d?: string }
type EncodedKey = { format: 'der'; key: Uint8Array } | { format: 'jwk'; key: Jwk }

const KEY_BYTES = 32
/** The DER headers of RFC 8410. */
const SPKI = { ed25519: '302a300506032b6570032100', x25519: '302a300506032b656e032100' }
const PKCS8 = { ed25519: '302e020100300506032b657004220420', x25519: '302e020100300506032b656e04220420' }
/** `getRandomValues` fills no more at once. */
const MAX_RANDOM_BYTES = 65_536

const toBytes = (data: Data): Uint8Array => (typeof data === 'string' ? Buffer.from(data) : data)

class Key {
  readonly type: KeyType
  readonly bytes: Buffer

  constructor(type: KeyType, bytes: Uint8Array) {
    this.type = type
    this.bytes = Buffer.from(bytes)
  }

  /** Returns a secret key as bytes, a public P-256 key as JWK, and any other public key as SPKI. */
  export(): Buffer | Jwk {
    const { type, bytes } = this
    if (type === 'secret') return Buffer.from(bytes)
    if (type === 'ec') return { x: bytes.toString('base64url', 1, 33), y: bytes.toString('base64url', 33) }
    return Buffer.concat([Buffer.from(SPKI[type], 'hex'), bytes])
  }
}

function parseDer(der: Uint8Array, headers: typeof SPKI): Key {
  const header = Buffer.from(der.subarray(0, -KEY_BYTES)).toString('hex')
  const type = (['ed25519', 'x25519'] as const).find((name) => headers[name] === header)
  if (type === undefined) throw new TypeError('expected an Ed25519 or X25519 key')
  return new Key(type, der.subarray(-KEY_BYTES))
}

function hashFunction(algorithm: string): typeof sha256 {
  if (algorithm !== 'sha256') throw new TypeError(`expected sha256, received ${algorithm}`)
  return sha256
}

interface Hash {
  update(data: Data): Hash
  digest(encoding?: BufferEncoding | 'buffer'): Buffer | string
}

export function createHash(algorithm: string): Hash {
  const state = hashFunction(algorithm).create()
  return {
    update(data) {
      state.update(toBytes(data))
      return this
    },
    digest(encoding = 'buffer') {
      const digest = Buffer.from(state.digest())
      return encoding === 'buffer' ? digest : digest.toString(encoding)
    },
  }
}

export function hash(algorithm: string, data: Data, encoding: BufferEncoding | 'buffer' = 'hex'): Data {
  return createHash(algorithm).update(data).digest(encoding)
}

export function hkdfSync(algorithm: string, key: Data, salt: Data, info: Data, length: number): Uint8Array {
  return hkdf(hashFunction(algorithm), toBytes(key), toBytes(salt), toBytes(info), length)
}

export function randomBytes(length: number): Buffer {
  const bytes = Buffer.alloc(length)
  for (let at = 0; at < length; at += MAX_RANDOM_BYTES)
    crypto.getRandomValues(bytes.subarray(at, at + MAX_RANDOM_BYTES))
  return bytes
}

/** With 128 random bits, the bias of the remainder is negligible. */
export function randomInt(bound: number): number {
  return Number(BigInt(`0x${randomBytes(16).toString('hex')}`) % BigInt(bound))
}

export function createSecretKey(bytes: Uint8Array): Key {
  return new Key('secret', bytes)
}

export function createPrivateKey({ format, key }: EncodedKey): Key {
  return format === 'der' ? parseDer(key, PKCS8) : new Key('ec', Buffer.from(key.d ?? '', 'base64url'))
}

export function createPublicKey(source: Key | EncodedKey): Key {
  if (source instanceof Key) {
    const { type, bytes } = source
    if (type === 'ec') return new Key(type, p256.getPublicKey(bytes, false))
    return new Key(type, (type === 'x25519' ? x25519 : ed25519).getPublicKey(bytes))
  }
  if (source.format === 'der') return parseDer(source.key, SPKI)
  const coordinates = [source.key.x, source.key.y].map((text) => Buffer.from(text, 'base64url'))
  return new Key('ec', p256.Point.fromBytes(Buffer.concat([Uint8Array.of(4), ...coordinates])).toBytes(false))
}

export function generateKeyPairSync(type: 'x25519' | 'ec'): { privateKey: Key; publicKey: Key } {
  const privateKey = new Key(type, (type === 'ec' ? p256 : x25519).utils.randomSecretKey())
  return { privateKey, publicKey: createPublicKey(privateKey) }
}

export function createECDH(): { setPrivateKey(key: Uint8Array): void; getPublicKey(): Uint8Array } {
  let point: Uint8Array
  return {
    setPrivateKey(key) {
      point = p256.getPublicKey(key, false)
    },
    getPublicKey: () => point,
  }
}

export function diffieHellman({ privateKey, publicKey }: { privateKey: Key; publicKey: Key }): Uint8Array {
  return privateKey.type === 'ec'
    ? p256.getSharedSecret(privateKey.bytes, publicKey.bytes).subarray(1)
    : x25519.getSharedSecret(privateKey.bytes, publicKey.bytes)
}

export function sign(_algorithm: null, message: Uint8Array, key: Key): Uint8Array {
  return ed25519.sign(message, key.bytes)
}

export function verify(_algorithm: null, message: Uint8Array, key: Key, signature: Uint8Array): boolean {
  return ed25519.verify(signature, message, key.bytes, { zip215: false })
}
