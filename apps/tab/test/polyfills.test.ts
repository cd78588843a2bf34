/** Compares the browser versions of Node's modules with Node's. */
import * as nodeCrypto from 'node:crypto'
import * as nodeZlib from 'node:zlib'
import { expect, it } from 'vitest'
import * as nodeAead from '../../../packages/keys/src/aead.ts'
import * as aead from '../../../packages/keys/src/browser/aead.ts'
import * as crypto from '../src/polyfills/crypto.ts'
import * as zlib from '../src/polyfills/zlib.ts'

const MESSAGE = Buffer.from('message')

it('CON-1 signs as Node does, and refuses the signature for another message', () => {
  const { privateKey } = nodeCrypto.generateKeyPairSync('ed25519')
  const key = crypto.createPrivateKey({
    format: 'der',
    key: privateKey.export({ format: 'der', type: 'pkcs8' }),
  })
  const signature = nodeCrypto.sign(null, MESSAGE, privateKey)
  expect(Buffer.from(crypto.sign(null, MESSAGE, key))).toEqual(signature)
  expect(crypto.verify(null, MESSAGE, crypto.createPublicKey(key), signature)).toBe(true)
  expect(crypto.verify(null, MESSAGE.subarray(1), crypto.createPublicKey(key), signature)).toBe(false)
})

it('NET-1 refuses public keys that are off the curve or of small order', () => {
  const x = Buffer.alloc(32, 1).toString('base64url')
  expect(() => crypto.createPublicKey({ format: 'jwk', key: { x, y: x } })).toThrow()
  const { privateKey, publicKey } = crypto.generateKeyPairSync('x25519')
  const zero = crypto.createPublicKey({ format: 'der', key: (publicKey.export() as Buffer).fill(0, 12) })
  expect(() => crypto.diffieHellman({ privateKey, publicKey: zero })).toThrow()
})

it.each(['aes-256-gcm', 'chacha20-poly1305'] as const)(
  'NET-1 %s matches Node, and detects a change',
  (cipher) => {
    const context = [cipher, Buffer.alloc(32, 1), Buffer.alloc(12, 2), MESSAGE] as const
    const sealed = Buffer.concat(nodeAead.sealAead(...context, [MESSAGE]))
    expect(Buffer.concat(aead.sealAead(...context, [MESSAGE]))).toEqual(sealed)
    expect(aead.openAead(...context, sealed)).toEqual(MESSAGE)
    expect(() => aead.openAead(...context, sealed.fill(0, 0, 4))).toThrow()
  },
)

it.each([0, 1, 131_072, 131_073, 1_048_576])(
  'NET-2 Node reads a Zstandard frame of %i bytes',
  async (length) => {
    const bytes = crypto.randomBytes(length)
    const frame = await new Promise<Buffer>((resolve) =>
      zlib.zstdCompress(bytes, {}, (_, result) => resolve(result)),
    )
    expect(nodeZlib.zstdDecompressSync(frame).equals(bytes)).toBe(true)
  },
)

it('NET-5 inflates only up to the limit', () => {
  const deflated = nodeZlib.deflateSync(Buffer.alloc(1000))
  expect(zlib.inflateSync(deflated, { maxOutputLength: 2000 })).toEqual(Buffer.alloc(1000))
  expect(() => zlib.inflateSync(deflated, { maxOutputLength: 500 })).toThrow()
})
