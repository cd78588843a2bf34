import { describe, expect, it } from 'vitest'
import { type Abi, checkAdmissible, instrument } from '../src/index.ts'
import { generateModule, mutateBytes, Prng, WEBASSEMBLY_ENGINE } from '../src/testing/index.ts'

/** Returns the admission error's code, or null if the module is admitted. Any other error fails the test. */
function outcome(bytes: Uint8Array, abi: Abi): string | null {
  try {
    checkAdmissible(bytes, { abi })
    return null
  } catch (error) {
    const { name, code } = error as { name: string; code: string }
    if (name !== 'AskeeError' || !code.startsWith('wasm/')) throw error
    return code
  }
}

/**
 * Asserts that admission and V8 agree about a module. V8 must accept every admitted module, and admission must not call a
 * module malformed or invalid if V8 accepts it.
 */
function compare(bytes: Uint8Array): 'admitted' | 'refused' {
  const code = outcome(bytes, 'none')
  const valid = WEBASSEMBLY_ENGINE.validate(bytes)
  if (code === null) {
    if (!valid) throw new Error(`admitted what V8 refuses: ${Buffer.from(bytes).toString('hex')}`)
    return 'admitted'
  }
  if (valid && (code === 'wasm/malformed' || code === 'wasm/invalid')) {
    throw new Error(`${code} for what V8 takes: ${Buffer.from(bytes).toString('hex')}`)
  }
  return 'refused'
}

describe('admission of hostile bytes', () => {
  it('WSM-2 agrees with V8 about which corrupted modules are valid', () => {
    const random = new Prng(20260)
    const modules = Array.from({ length: 60 }, (_, seed) => generateModule(seed, { entry: 'main' }))
    const seen = { admitted: 0, refused: 0 }
    for (let index = 0; index < 6000; index++) seen[compare(mutateBytes(random.pick(modules), random))]++
    expect(seen.admitted).toBeGreaterThan(100)
    expect(seen.refused).toBeGreaterThan(4000)
  })

  it('WSM-2 refuses a module that is truncated at any byte', () => {
    const bytes = generateModule(3)
    for (let length = 0; length < bytes.length; length++) {
      const part = bytes.slice(0, length)
      expect(outcome(part, 'askee')).not.toBeNull()
      compare(part)
    }
  })

  it('WSM-2 refuses random bytes, with and without a header', () => {
    const random = new Prng(5)
    for (let index = 0; index < 3000; index++) {
      const bytes = Uint8Array.from({ length: random.below(200) }, () => random.below(256))
      compare(bytes)
      if (bytes.length > 8) bytes.set([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0])
      compare(bytes)
    }
  })

  it('WSM-2 `instrument` either throws an admission error or produces a module that V8 accepts', () => {
    const random = new Prng(77)
    const modules = Array.from({ length: 40 }, (_, seed) => generateModule(seed))
    for (let index = 0; index < 2000; index++) {
      const bytes = mutateBytes(random.pick(modules), random)
      if (outcome(bytes, 'askee') !== null) expect(() => instrument(bytes)).toThrow()
      else expect(WEBASSEMBLY_ENGINE.validate(instrument(bytes).bytes)).toBe(true)
    }
  })

  it('WSM-2 takes linear time on adversarial modules', () => {
    const sections = (count: number): Uint8Array => {
      // Many functions that each declare the most locals in a few bytes.
      const body = [4, 1, 0x90, 0x4e, 0x7f, 0x0b]
      body[0] = body.length - 1
      const functions = [
        3,
        ...leb(leb(count).length + count),
        ...leb(count),
        ...new Array<number>(count).fill(0),
      ]
      const code: number[] = leb(count)
      for (let index = 0; index < count; index++) code.push(...body)
      return Uint8Array.from([
        0,
        0x61,
        0x73,
        0x6d,
        1,
        0,
        0,
        0,
        1,
        4,
        1,
        0x60,
        0,
        0,
        ...functions,
        10,
        ...leb(code.length),
        ...code,
      ])
    }
    const start = process.cpuUsage()
    expect(outcome(sections(99_000), 'none')).toBeNull()
    expect(process.cpuUsage(start).user / 1e6).toBeLessThan(10)
  })
})

function leb(value: number): number[] {
  const out: number[] = []
  let rest = value
  while (rest > 127) {
    out.push((rest & 127) | 128)
    rest >>>= 7
  }
  return [...out, rest]
}
