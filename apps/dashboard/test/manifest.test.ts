import { createHash } from 'node:crypto'
import { signConsentManifest, verifyConsentManifest } from '@askee/consent'
import { buildPermissions, CONSENT_LIMIT_DEFINITIONS, mapLimits } from '@askee/consent/terms'
import { concat, errorCode, fromHex, systemRandom, toHex, utf8 } from '@askee/core'
import { createIdentity, verifySignature } from '@askee/keys'
import { ed25519 } from '@noble/curves/ed25519.js'
import { describe, expect, it } from 'vitest'
import { isValidSignature, requestedLimits, verifyAndParseManifest } from '../src/invitation/manifest.ts'

const NOW = 1_800_000_000_000
const MESSAGE = utf8('a message')
const { Point } = ed25519
const { Fn } = Point
/** An Ed25519 curve point of order eight, for building weak keys and signatures. */
const SMALL = Point.fromHex('c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a')

const little = (value: bigint): Uint8Array => fromHex(value.toString(16).padStart(64, '0')).reverse()
const number = (bytes: Uint8Array): bigint => BigInt(`0x${toHex(Uint8Array.from(bytes).reverse())}`)

/** Creates an Ed25519 signature in which the public key or the signature's point R has a small-order component. */
function mixed(where: 'key' | 'signature'): readonly [key: Uint8Array, signature: Uint8Array] {
  const [secret, nonce] = [123_456_789n, 987_654_321n]
  const key = Point.BASE.multiply(secret)
  const r = Point.BASE.multiply(nonce)
  const keyBytes = (where === 'key' ? key.add(SMALL) : key).toBytes()
  const rBytes = (where === 'signature' ? r.add(SMALL) : r).toBytes()
  const hash = createHash('sha512')
    .update(concat(rBytes, keyBytes, MESSAGE))
    .digest()
  return [keyBytes, concat(rBytes, little(Fn.create(nonce + Fn.create(number(hash)) * secret)))]
}

const signer = createIdentity(systemRandom)
const good = signer.sign(MESSAGE)
const nothing = Point.ZERO.toBytes()

describe('signature verification in the agent and the window', () => {
  it.each([
    ['its own', signer.publicKey, good, true],
    ['that of another key', createIdentity(systemRandom).publicKey, good, false],
    ['one with a changed bit', signer.publicKey, good.map((byte, at) => (at === 3 ? byte ^ 1 : byte)), false],
    [
      'one with S beyond the order',
      signer.publicKey,
      concat(good.subarray(0, 32), little(number(good.subarray(32)) + Fn.ORDER)),
      false,
    ],
    ['one that is cut short', signer.publicKey, good.subarray(0, 63), false],
    ['one by a key with a part of small order', ...mixed('key'), false],
    ['one with an R that has a part of small order', ...mixed('signature'), false],
  ])('CON-4 agrees on %s', (_, key, signature, isValid) => {
    expect([verifySignature(key, MESSAGE, signature), isValidSignature(key, MESSAGE, signature)]).toEqual([
      isValid,
      isValid,
    ])
  })

  it('CON-4 refuses a weak public key for which anyone can forge signatures', () => {
    expect(isValidSignature(nothing, MESSAGE, concat(nothing, new Uint8Array(32)))).toBe(false)
  })
})

const limits = mapLimits((name) => CONSENT_LIMIT_DEFINITIONS[name].usual)
const monitoring = { userActivityYield: true, resourceMonitoring: true, auditLogging: true }
const manifest = signConsentManifest(signer, {
  id: 'ab'.repeat(16),
  now: NOW,
  requester: signer.id,
  name: 'Reef Atlas',
  terms: {
    permissions: buildPermissions(limits, ['data-processing'], monitoring),
    purposes: ['Count corals'],
    data: ['task'],
    lifetime: 3_600_000,
    maxRenewals: 1,
  },
  validFor: 3_600_000,
})
const [head = '', body = '', signature = ''] = manifest.split('.')
const encoded = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url')
const payload = JSON.parse(Buffer.from(body, 'base64url').toString())
const codeOf = (open: () => unknown): string | undefined => {
  try {
    open()
    return undefined
  } catch (error) {
    return errorCode(error) ?? String(error)
  }
}

describe('manifests in the window', () => {
  it('CON-3 yield the same terms as in the agent', () => {
    const own = verifyAndParseManifest(manifest)
    expect(own).toMatchObject({ name: 'Reef Atlas', purpose: ['Count corals'], iss: signer.id })
    expect(requestedLimits(own)).toEqual(limits)
    expect(verifyConsentManifest(manifest).manifest.terms.purposes).toEqual(own.purpose)
  })

  it.each([
    ['another purpose', `${head}.${encoded({ ...payload, purpose: ['Mine coins'] })}.${signature}`, 'forged'],
    [
      'another signer',
      `${head}.${encoded({ ...payload, iss: createIdentity(systemRandom).id })}.${signature}`,
      'forged',
    ],
    ['a newer version', `${head}.${encoded({ ...payload, ver: 2 })}.${signature}`, 'version'],
    ['no signature', `${head}.${body}.`, 'forged'],
    [
      'another algorithm',
      `${encoded({ alg: 'none', typ: 'consent-manifest+jwt', kid: signer.id })}.${body}.${signature}`,
      'damaged',
    ],
    [
      'a field twice',
      `${head}.${Buffer.from(`{"ver":1,${JSON.stringify(payload).slice(1)}`).toString('base64url')}.${signature}`,
      'damaged',
    ],
    ['padding', `${head}.${body}=.${signature}`, 'damaged'],
    ['an end that is missing', manifest.slice(0, 200), 'damaged'],
    ['nothing in it', '', 'damaged'],
  ])('CON-4 are refused by both the window and the agent if they have %s', (_, text, code) => {
    expect(codeOf(() => verifyAndParseManifest(text))).toBe(`invitation/${code}`)
    expect(codeOf(() => verifyConsentManifest(text))).toMatch(/^consent\//)
  })
})
