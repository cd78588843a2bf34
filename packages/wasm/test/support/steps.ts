import { crc32 } from 'node:zlib'
import { instrument } from '../../src/index.ts'
import { type EngineGlobal, generateModule, runInV8 } from '../../src/testing/index.ts'

/** Runs a converted task, and returns a checksum of its state after every step, followed by its result. */
export function traceSteps(bytes: Uint8Array, limit: bigint): string {
  let states = 0
  const { output, trap, fuel, memory } = runInV8(bytes, {
    entry: 'step',
    fuel: limit,
    afterStep(exports) {
      const read = exports.askee_state_get as (index: number) => bigint
      const words = new BigInt64Array(Number((exports.askee_state_words as EngineGlobal).value) + 1)
      words[0] = BigInt((exports.askee_fuel as EngineGlobal).value)
      for (let index = 1; index < words.length; index++) words[index] = read(index - 1)
      states = crc32(words, states)
    },
  })
  return `states ${states} memory ${crc32(memory)} output ${crc32(output)} ${trap} ${fuel}`
}

/** Traces the task of a seed. Some seeds recurse until the stack overflows, and some have compact functions. */
export function traceGeneratedTask(seed: number, optimize: boolean | 'stress'): string {
  const isDeep = seed % 7 === 0
  const module = generateModule(seed, { forOptimizer: seed % 4 !== 0, calls: isDeep ? 1_000_000 : 40 })
  const sliceFuel = isDeep ? 20_000 : 1 + (seed % 3) * 70
  const compactFrom = seed % 5 === 0 ? 1000 : Infinity
  const { bytes } = instrument(module, { checkpoints: true, sliceFuel, compactFrom, optimize })
  return traceSteps(bytes, isDeep ? 1_000_000n : 20_000n)
}
