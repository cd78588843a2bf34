import { instrument } from '@askee/wasm'
import { loadModule, WORKLOADS } from '@askee/workloads'
import { describe, it } from 'vitest'
import { locateNativeBinaries } from '../src/index.ts'
import { expectSameResultAfterMigration, useBothEngines } from './support/two-engines.ts'

/** For each workload, picks or builds an input that gives a short task with several steps. */
const INPUTS: Readonly<Record<string, (round: readonly Uint8Array[]) => Uint8Array | undefined>> = {
  // u32 board, u32 queens placed, u32 count, u8 column.
  'n-queens': () => Uint8Array.of(14, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 3),
  'lucas-lehmer': (round) => round[5],
  'lennard-jones': (round) => round[0],
  'smith-waterman': (round) => pairs(round[0]!, 60),
}

/** Builds a smith-waterman input that repeats the first sequence pair of `input` `count` times. */
function pairs(input: Uint8Array, count: number): Uint8Array {
  const view = new DataView(input.buffer, input.byteOffset, input.byteLength)
  const second = 16 + view.getUint32(12, true)
  const end = second + 4 + view.getUint32(second, true)
  const header = input.slice(0, 12)
  new DataView(header.buffer).setUint32(8, count, true)
  return Buffer.concat([header, ...Array.from({ length: count }, () => input.subarray(12, end))])
}

describe.skipIf('missing' in locateNativeBinaries())('two engines', () => {
  const engines = useBothEngines()

  for (const [name, workload] of WORKLOADS) {
    it(`WSM-5 the workload ${name} gives the same result when it migrates between engines`, async () => {
      const { bytes } = instrument(await loadModule(workload.moduleName), {
        abi: 'askee',
        maxMemoryBytes: workload.resources.memoryBytes,
      })
      const round = workload.plan('default').next()
      const choose = INPUTS[name] ?? ((inputs: readonly Uint8Array[]) => inputs.at(-1))
      const input = round.done ? undefined : choose(round.value)
      if (input === undefined) throw new Error('expected inputs')
      const limits = { ...workload.resources, wallTime: 200_000 }
      await expectSameResultAfterMigration(engines, { module: bytes, input, limits }, name.length)
    })
  }
})
