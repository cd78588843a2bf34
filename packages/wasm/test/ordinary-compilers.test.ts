import { describe, expect, it } from 'vitest'
import { checkAdmissible, instrument } from '../src/index.ts'
import { i32, ModuleBuilder, type, WEBASSEMBLY_ENGINE } from '../src/testing/index.ts'
import { buildTaskWithBody } from './support/bodies.ts'

/** Encodes `memory.size` or `memory.grow` with its memory index 0 padded to five bytes. */
const padded = (opcode: number): number[] => [opcode, 0x80, 0x80, 0x80, 0x80, 0x00]

describe('the pass, given unusual but valid modules', () => {
  it('WSM-2 accepts br_table targets of different types in unreachable code', () => {
    const builder = new ModuleBuilder()
    const blocks = [0x02, type.f64, 0x02, type.f32]
    const unknown = [0x00, 0x1b, i32(1), 0x0e, 1, 0, 1]
    const bytes = builder
      .exportFunction('f', builder.func([], [], [], [blocks, unknown, 0x0b, 0x1a, zero(), 0x0b, 0x1a]))
      .bytes()
    expect(WEBASSEMBLY_ENGINE.validate(bytes)).toBe(true)
    expect(checkAdmissible(bytes, { abi: 'none' }).functions).toBe(1)
    // A value of one type still fits only targets of that type.
    const known = [i32(1), i32(1), 0x0e, 1, 0, 1]
    const wrong = buildTaskWithBody([blocks, known, 0x0b, 0x1a, zero(), 0x0b, 0x1a])
    expect(WEBASSEMBLY_ENGINE.validate(wrong)).toBe(false)
    expect(() => checkAdmissible(wrong)).toThrow('operand of type i32, expected f32')
  })

  it.each(['askee', 'none'] as const)(
    'WSM-2 re-encodes a memory index in one byte, as wasmtime requires (abi %s)',
    (abi) => {
      const { bytes } = instrument(buildTaskWithBody([padded(0x3f), 0x1a, i32(0), padded(0x40), 0x1a]), {
        abi,
      })
      expect(WEBASSEMBLY_ENGINE.validate(bytes)).toBe(true)
      const text = Buffer.from(bytes).toString('hex')
      expect(text).not.toContain(Buffer.from(padded(0x3f)).toString('hex'))
      expect(text).not.toContain(Buffer.from(padded(0x40)).toString('hex'))
      const short = instrument(buildTaskWithBody([0x3f, 0, 0x1a, i32(0), 0x40, 0, 0x1a]), { abi })
      expect(Buffer.from(bytes).equals(short.bytes)).toBe(true)
    },
  )
})

function zero(): number[] {
  return [0x44, ...new Array<number>(8).fill(0)]
}
