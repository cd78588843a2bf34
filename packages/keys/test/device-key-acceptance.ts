import { bytesEqual, errorCode, utf8 } from '@askee/core'
import type { VitestFunctions } from '@askee/core/testing'
import { type DeviceKey, MAX_WRAPPABLE_SECRET_BYTES } from '../src/device-key/device-key.ts'

/** Supplies the device keys of the provider under test. */
export interface DeviceKeyTestFixture {
  /** Opens the named device key. The same name always gives the same key, and different names give different keys. */
  open(name: string): Promise<DeviceKey>
}

const SECRET = Uint8Array.from({ length: 32 }, (_, i) => i * 7)
const CONTEXT = 'test/purpose/1'

function codeOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => 'resolved',
    (error: unknown) => errorCode(error) ?? String(error),
  )
}

/**
 * The contract test suite for device key providers.
 * @param test vitest's functions
 * @param makeHome called once for the suite
 */
export function defineDeviceKeyTests(
  test: VitestFunctions,
  provider: DeviceKey['provider'],
  makeHome: () => Promise<DeviceKeyTestFixture>,
): void {
  const { it, expect, beforeAll, afterAll } = test
  test.describe(`device key: ${provider}`, () => {
    let home: DeviceKeyTestFixture
    let key: DeviceKey
    beforeAll(async () => {
      home = await makeHome()
      key = await home.open('one')
    })
    afterAll(() => key?.close())

    it(`KEY-2 ${provider}: round-trips secrets of 1 to ${MAX_WRAPPABLE_SECRET_BYTES} bytes`, async () => {
      expect(key.provider).toBe(provider)
      for (const size of [1, 16, 32, 33, 4096, MAX_WRAPPABLE_SECRET_BYTES]) {
        const secret = new Uint8Array(size).fill(size & 0xff)
        const wrapped = await key.wrap(secret, CONTEXT)
        expect(bytesEqual(await key.unwrap(wrapped, CONTEXT), secret), `${size} bytes`).toBe(true)
      }
      expect(await codeOf(key.wrap(new Uint8Array(0), CONTEXT))).toBe('keys/secret-size')
      const tooLarge = new Uint8Array(MAX_WRAPPABLE_SECRET_BYTES + 1)
      expect(await codeOf(key.wrap(tooLarge, CONTEXT))).toBe('keys/secret-size')
    })

    it(`KEY-2 ${provider}: wraps a secret into a different ciphertext each time`, async () => {
      const secret = utf8('a secret that would be seen at once')
      const [a, b] = [await key.wrap(secret, CONTEXT), await key.wrap(secret, CONTEXT)]
      expect(bytesEqual(a, b)).toBe(false)
      expect(Buffer.from(a).includes(Buffer.from(secret))).toBe(false)
    })

    it(`KEY-2 ${provider}: gives the same key for the same name, and a different key for another name`, async () => {
      const wrapped = await key.wrap(SECRET, CONTEXT)
      const again = await home.open('one')
      expect(await again.unwrap(wrapped, CONTEXT)).toEqual(SECRET)
      await again.close()
      expect(await key.unwrap(wrapped, CONTEXT)).toEqual(SECRET)
      const other = await home.open('two')
      expect(await codeOf(other.unwrap(wrapped, CONTEXT))).toBe('keys/wrong-key')
      await other.close()
    })

    it(`KEY-2 ${provider}: refuses to unwrap a secret for a different context`, async () => {
      const wrapped = await key.wrap(SECRET, CONTEXT)
      for (const context of ['', 'test/purpose/2', `${CONTEXT} `]) {
        expect(await codeOf(key.unwrap(wrapped, context))).toBe('keys/wrong-context')
      }
    })

    it(`KEY-2 ${provider}: refuses a wrapped secret whose context ID was replaced`, async () => {
      const [from, to] = [await key.wrap(SECRET, CONTEXT), await key.wrap(SECRET, 'test/purpose/2')]
      const relabelled = Uint8Array.from(from)
      // The context ID is in plaintext, after the version and key ID.
      relabelled.set(to.subarray(9, 17), 9)
      expect(await codeOf(key.unwrap(relabelled, 'test/purpose/2'))).toBe('keys/unwrap-refused')
      expect(await codeOf(key.unwrap(relabelled, CONTEXT))).toBe('keys/wrong-context')
    })

    it(`STO-1 ${provider}: refuses a wrapped secret with any bit flipped`, async () => {
      const wrapped = await key.wrap(SECRET, CONTEXT)
      const codes = new Map<string, number>()
      for (let bit = 0; bit < wrapped.byteLength * 8; bit++) {
        const flipped = Uint8Array.from(wrapped)
        flipped[bit >> 3] = (flipped[bit >> 3] as number) ^ (1 << (bit & 7))
        const code = await codeOf(key.unwrap(flipped, CONTEXT))
        codes.set(code, (codes.get(code) ?? 0) + 1)
      }
      // Version, key ID and context ID have their own codes; the tag detects the rest.
      const body = (12 + SECRET.byteLength + 16) * 8
      expect(Object.fromEntries(codes)).toEqual({
        'keys/wrapped-format': 8,
        'keys/wrong-key': 64,
        'keys/wrong-context': 64,
        'keys/unwrap-refused': body,
      })
    })

    it(`STO-1 ${provider}: refuses a wrapped secret that is truncated or extended`, async () => {
      const wrapped = await key.wrap(SECRET, CONTEXT)
      for (let length = 0; length < wrapped.byteLength; length++) {
        const code = await codeOf(key.unwrap(wrapped.subarray(0, length), CONTEXT))
        expect(['keys/wrapped-format', 'keys/unwrap-refused']).toContain(code)
      }
      const longer = new Uint8Array(wrapped.byteLength + 1)
      longer.set(wrapped)
      expect(await codeOf(key.unwrap(longer, CONTEXT))).toBe('keys/unwrap-refused')
      expect(await codeOf(key.unwrap(new Uint8Array(1 << 20).fill(1), CONTEXT))).toBe('keys/wrapped-format')
    })

    it(`KEY-2 ${provider}: refuses all operations except close after it was closed`, async () => {
      const closing = await home.open('one')
      const wrapped = await closing.wrap(SECRET, CONTEXT)
      await closing.close()
      await closing.close()
      expect(await codeOf(closing.wrap(SECRET, CONTEXT))).toBe('keys/closed')
      expect(await codeOf(closing.unwrap(wrapped, CONTEXT))).toBe('keys/closed')
    })

    it(`KEY-2 ${provider}: wraps and unwraps many secrets concurrently`, async () => {
      const secrets = Array.from({ length: 40 }, (_, i) => new Uint8Array(16 + i).fill(i + 1))
      const wrapped = await Promise.all(secrets.map((secret, i) => key.wrap(secret, `many/${i}`)))
      const again = await Promise.all(wrapped.map((bytes, i) => key.unwrap(bytes, `many/${i}`)))
      expect(again).toEqual(secrets)
    })
  })
}
