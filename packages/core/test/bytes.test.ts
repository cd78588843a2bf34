import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { bytesEqual, fromBase64, fromHex, toBase64, toHex } from '../src/index.ts'

const bytes = fc.uint8Array({ maxLength: 20_000 })
const options = { seed: 4, numRuns: 200 }

describe('byte helpers', () => {
  it('DSH-1 round-trips hex and base64, matching Node’s encoding', async () => {
    await fc.assert(
      fc.property(bytes, (given) => {
        expect(toHex(given)).toBe(Buffer.from(given).toString('hex'))
        expect(toBase64(given)).toBe(Buffer.from(given).toString('base64'))
        expect(bytesEqual(fromHex(toHex(given)), given)).toBe(true)
        expect(bytesEqual(fromBase64(toBase64(given)), given)).toBe(true)
      }),
      options,
    )
  })

  it('DSH-1 compares bytes in an environment without Buffer', () => {
    const node = globalThis.Buffer
    const [a, b, c] = [Uint8Array.of(1, 2), Uint8Array.of(1, 2), Uint8Array.of(1, 3)]
    try {
      Reflect.deleteProperty(globalThis, 'Buffer')
      expect([bytesEqual(a, b), bytesEqual(a, c), bytesEqual(a, a.subarray(1))]).toEqual([true, false, false])
    } finally {
      globalThis.Buffer = node
    }
  })

  it.each(['abc', 'zz', '0x'])('CON-4 rejects the invalid hexadecimal text %s', (text) => {
    expect(() => fromHex(text)).toThrow(/hex/i)
  })
})
