import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { decode, encode, parse } from '../src/index.ts'

const bytes = (hex: string): Uint8Array => new Uint8Array(Buffer.from(hex, 'hex'))
const refusal = (hex: string): unknown => {
  try {
    return decode(bytes(hex), z.unknown(), 1_000)
  } catch (error) {
    return (error as { code?: string }).code
  }
}

describe('decoding', () => {
  it('NET-6 accepts a whole number encoded as an integer or as a 64-bit float', () => {
    const schema = z.strictObject({ a: z.number(), leastReputation: z.number().min(0) })
    const value = { a: 1, leastReputation: 0 }
    // {"a": 1, "leastReputation": 0.0}, as go-ipld-prime writes it.
    const name = Buffer.from('leastReputation').toString('hex')
    expect(decode(bytes(`a26161016f${name}fb0000000000000000`), schema, 100)).toEqual(value)
    expect(decode(bytes(`a26161016f${name}00`), schema, 100)).toEqual(value)
    expect(encode(value)).toEqual(bytes(`a26161016f${name}00`))
    expect(decode(bytes('83fb3ff0000000000000fb3fe000000000000001'), z.unknown(), 100)).toEqual([1, 0.5, 1])
  })

  it('NET-6 rejects every non-canonical encoding, except a whole number that is encoded as a float', () => {
    const forms = {
      'a float of 16 bits': 'f90000',
      'a float of 32 bits': 'fa3f000000',
      'a float of 32 bits beside one of 64': '82fa00000000fb0000000000000000',
      'a long integer': '1800',
      'a long integer beside a float': '821800fb0000000000000000',
      'keys in another order': 'a2616200616100',
      'keys in another order beside a float': 'a26162fb0000000000000000616100',
      'an array without its length': '9f00ff',
      'a second value behind the first': 'fb000000000000000000',
      'not a number': 'fb7ff8000000000000',
    }
    for (const [form, hex] of Object.entries(forms)) expect(refusal(hex), form).toMatch(/^codec\//)
  })
})

it.each([
  [z.string().max(3), 'four', 'expected at most 3 characters'],
  [z.string().min(1), '', 'must not be empty'],
  [z.number().positive(), 0, 'expected more than 0'],
  [z.string().regex(/^[a-z]+$/), 'A', 'is not written in a valid form'],
  [z.string().regex(/^[a-z]+$/, 'expected letters'), 'A', 'expected letters'],
  [z.enum(['on', 'off']), 'yes', 'expected on or off'],
  [z.string(), undefined, 'is missing'],
])('CLI-1 names the field and its problem in plain words (%#)', (field, name, problem) => {
  expect(() => parse({ name }, z.object({ name: field }))).toThrow(`name: ${problem}`)
})
