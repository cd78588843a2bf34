import { hkdfSync } from 'node:crypto'
import { fromHex, systemRandom, toHex, utf8 } from '@askee/core'
import * as hpke from 'hpke'
import { describe, expect, it } from 'vitest'
import { deriveP256Key } from '../src/curves.ts'
import { deriveSealingKeyPair, HPKE_SUITES } from '../src/sealing/suites.ts'

const uses = ['sealing', 'sealing-inner'] as const
/** The library's WebCrypto implementations. */
const REFERENCE = {
  sealing: new hpke.CipherSuite(
    hpke.KEM_DHKEM_X25519_HKDF_SHA256,
    hpke.KDF_HKDF_SHA256,
    hpke.AEAD_AES_256_GCM,
  ),
  'sealing-inner': new hpke.CipherSuite(
    hpke.KEM_DHKEM_P256_HKDF_SHA256,
    hpke.KDF_HKDF_SHA256,
    hpke.AEAD_ChaCha20Poly1305,
  ),
}
const aad = utf8('header')
const info = utf8('info')

describe('HPKE primitives', () => {
  for (const use of uses) {
    it(`MSG-1 ${use}: interoperates with the library's WebCrypto implementation in both directions`, async () => {
      const seed = systemRandom.bytes(32)
      const { pair, publicKey } = await deriveSealingKeyPair(use, seed)
      const theirs = REFERENCE[use]
      const theirPublic = await theirs.DeserializePublicKey(publicKey)
      const secret =
        use === 'sealing'
          ? seed
          : fromHex(Buffer.from(deriveP256Key(seed).jwk.d as string, 'base64url').toString('hex'))
      const theirPrivate = await theirs.DeserializePrivateKey(secret, false)
      for (const size of [0, 1, 1000]) {
        const body = systemRandom.bytes(size)
        const a = await theirs.Seal(theirPublic, body, { aad, info })
        expect(await HPKE_SUITES[use].Open(pair, a.encapsulatedSecret, a.ciphertext, { aad, info })).toEqual(
          body,
        )
        const b = await HPKE_SUITES[use].Seal(await HPKE_SUITES[use].DeserializePublicKey(publicKey), body, {
          aad,
          info,
        })
        expect(await theirs.Open(theirPrivate, b.encapsulatedSecret, b.ciphertext, { aad, info })).toEqual(
          body,
        )
      }
    })

    it(`MSG-1 ${use}: rejects wrong associated data and truncated or modified ciphertext`, async () => {
      const { pair, publicKey } = await deriveSealingKeyPair(use, systemRandom.bytes(32))
      const suite = HPKE_SUITES[use]
      const { encapsulatedSecret: enc, ciphertext: ct } = await suite.Seal(
        await suite.DeserializePublicKey(publicKey),
        utf8('x'),
        { aad },
      )
      await expect(suite.Open(pair, enc, ct, { aad: utf8('other') })).rejects.toThrow()
      for (const length of [0, 1, 15, 16])
        await expect(suite.Open(pair, enc, ct.subarray(0, length), { aad })).rejects.toThrow()
      const altered = Uint8Array.from(ct)
      altered[0] = (altered[0] as number) ^ 1
      await expect(suite.Open(pair, enc, altered, { aad })).rejects.toThrow()
    })
  }

  it('MSG-1 decrypts the test vector of RFC 9180, A.1.1.1 (X25519, HKDF-SHA256)', async () => {
    // The vector uses AES-128-GCM, so only the KEM and KDF are Askee's.
    const { dhkemX25519, hkdfSha256 } = await import('../src/sealing/node-hpke.ts')
    const suite = new hpke.CipherSuite(dhkemX25519, hkdfSha256, hpke.AEAD_AES_128_GCM)
    const privateKey = await suite.DeserializePrivateKey(
      fromHex('4612c550263fc8ad58375df3f557aac531d26850903e55a9f23f21d8534e8ac8'),
    )
    const opened = await suite.Open(
      privateKey,
      fromHex('37fda3567bdbd628e88668c3c8d7e97d1d1253b6d4ea6d44c150f741f1bf4431'),
      fromHex('f938558b5d72f1a23810b4be2ab4f84331acc02fc97babc53a52ae8218a355a96d8770ac83d07bea87e13c512a'),
      { info: fromHex('4f6465206f6e2061204772656369616e2055726e'), aad: fromHex('436f756e742d30') },
    )
    expect(toHex(opened)).toBe('4265617574792069732074727574682c20747275746820626561757479')
  })

  it("MSG-1 matches Node's HKDF (RFC 5869)", async () => {
    const { hkdfSha256 } = await import('../src/sealing/node-hpke.ts')
    const kdf = hkdfSha256()
    for (const [ikm, salt, info, length] of [
      [32, 0, 0, 32],
      [1, 13, 10, 42],
      [80, 64, 80, 82],
      [0, 32, 1, 255 * 32],
    ] as const) {
      const [a, b, c] = [systemRandom.bytes(ikm), systemRandom.bytes(salt), systemRandom.bytes(info)]
      const expected = new Uint8Array(hkdfSync('sha256', a, b, c, length))
      expect(await kdf.Expand(await kdf.Extract(b, a), c, length)).toEqual(expected)
    }
  })

  it('MSG-1 rejects small-order keys and invalid points', async () => {
    const small = [
      '0000000000000000000000000000000000000000000000000000000000000000',
      '0100000000000000000000000000000000000000000000000000000000000000',
      'ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f',
    ]
    for (const point of small) {
      const key = await HPKE_SUITES.sealing.DeserializePublicKey(fromHex(point))
      await expect(HPKE_SUITES.sealing.Seal(key, utf8('x'))).rejects.toThrow()
    }
    for (const point of [new Uint8Array(65), new Uint8Array(65).fill(4), new Uint8Array(33).fill(2)]) {
      await expect(HPKE_SUITES['sealing-inner'].DeserializePublicKey(point)).rejects.toThrow()
    }
  })
})
