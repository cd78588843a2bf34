import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { fromUtf8, utf8 } from '@askee/core'
import { expect, it } from 'vitest'
import { InputWriter } from '../src/wire.ts'
import { compileSource } from './compile-source.ts'
import { runModuleBytes } from './host.ts'

it('CMP-1 the example task in the README computes the right sum', async () => {
  const readme = await readFile(new URL('../README.md', import.meta.url), 'utf8')
  const source = /```ts\n(\/\/ assembly[^`]*)```/.exec(readme)![1]!
  const input = new InputWriter().u32(3).u32(4).u32(0xffff_ffff).finish()
  const sum = 3n * 3n + 4n * 4n + 0xffff_ffffn * 0xffff_ffffn
  expect(fromUtf8(runModuleBytes(await compileSource(source), input).output)).toBe(sum.toString())
})

it('WSM-1 the kit reads and writes every type with bounds checks', async () => {
  const task = await compileSource(`
    import { DONE, log, MORE, Reader, require, Writer, writeText } from './kit'
    let steps = 0
    export function step(): i32 {
      if (++steps < 3) return MORE
      const input = new Reader()
      const output = new Writer(input.u32())
      output.u8(input.u8())
      output.u32(input.u32())
      output.u64(input.u64())
      output.f64(input.f64())
      const doubles = input.f64Array(2)
      output.f64(doubles[0] + doubles[1])
      const bytes = input.byteArray(3)
      output.copy(changetype<usize>(bytes), 3)
      output.flush()
      require(input.remaining == 0)
      log('grüße ' + steps.toString())
      writeText('…end')
      return DONE
    }`)
  const input = (capacity: number) =>
    new InputWriter()
      .u32(capacity)
      .u8(255)
      .u32(0xdead_beef)
      .u64(2n ** 64n - 2n)
      .f64(-0)
      .f64s([0.1, 0.2])
      .bytes(Uint8Array.of(7, 8, 9))
      .finish()
  const expected = new InputWriter()
    .u8(255)
    .u32(0xdead_beef)
    .u64(2n ** 64n - 2n)
    .f64(-0)
    .f64(0.1 + 0.2)
    .bytes(Uint8Array.of(7, 8, 9))
    .bytes(utf8('…end'))
    .finish()
  const run = runModuleBytes(task, input(32))
  expect(Buffer.from(run.output)).toEqual(Buffer.from(expected))
  expect(run).toMatchObject({ steps: 3, log: ['grüße 3'] })
  for (const wrong of [input(31), input(32).slice(0, -1), Uint8Array.of(...input(32), 0)]) {
    expect(() => runModuleBytes(task, wrong)).toThrow('unreachable')
  }
})

it('WSM-1 the kit reads lines ending in LF, CRLF or the end of the input', async () => {
  const task = await compileSource(`
    import { DONE, Reader, writeText } from './kit'
    export function step(): i32 {
      const input = new Reader()
      writeText(input.line() + '|' + input.line() + '|' + input.text(3) + '|' + input.line() + '|' + input.text())
      while (input.remaining > 0) writeText('|' + input.line())
      return DONE
    }`)
  const text = (input: string) => fromUtf8(runModuleBytes(task, utf8(input)).output)
  expect(text('grüße\r\n\nabcd\nrest\nof it')).toBe('grüße||abc|d|rest\nof it')
  expect(text('one\ntwo\r\n123')).toBe('one|two|123||')
})

it('WSM-6 the kit draws the same random numbers from the same seed', async () => {
  const task = await compileSource(`
    import { DONE, Random, Reader, Writer } from './kit'
    export function step(): i32 {
      const random = new Random(new Reader().u64())
      const output = new Writer(8024)
      output.u64(random.u64())
      output.u64(random.u64())
      output.f64(random.f64())
      for (let i = 0; i < 1000; i++) output.u64(random.below(6))
      output.flush()
      return DONE
    }`)
  const { output } = runModuleBytes(task, new InputWriter().u64(1_234_567).finish())
  const view = new DataView(output.buffer, output.byteOffset)
  // Outputs of the reference implementation for this seed.
  expect(view.getBigUint64(0, true)).toBe(6_457_827_717_110_365_317n)
  expect(view.getBigUint64(8, true)).toBe(3_203_168_211_198_807_973n)
  expect(view.getFloat64(16, true)).toBe(Number(9_817_491_932_198_370_423n >> 11n) / 2 ** 53)
  const dice = Array.from({ length: 1000 }, (_, index) => Number(view.getBigUint64(24 + 8 * index, true)))
  for (let face = 0; face < 6; face++) {
    expect(Math.abs(dice.filter((one) => one === face).length - 1000 / 6)).toBeLessThan(60)
  }
})

it('CMP-7 the kit’s SHA-256 matches Node’s at all padding boundaries', async () => {
  const module = await compileSource(`
    import { DONE, Reader, Writer } from './kit'
    import { sha256 } from './lib/sha256'
    export function step(): i32 {
      const input = new Reader()
      const bytes = input.byteArray(input.remaining)
      const digest = sha256(changetype<usize>(bytes), bytes.length)
      const output = new Writer(32)
      for (let i = 0; i < 8; i++) output.u32(bswap<u32>(digest[i]))
      output.flush()
      return DONE
    }`)
  for (const length of [0, 1, 55, 56, 63, 64, 65, 119, 120, 1000]) {
    const bytes = Uint8Array.from({ length }, (_, i) => i * 7)
    const expected = createHash('sha256').update(bytes).digest('hex')
    expect(Buffer.from(runModuleBytes(module, bytes).output).toString('hex')).toBe(expected)
  }
})
