import { utf8 } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { PROTEINS } from '../src/data/proteins.ts'
import { syntheticText } from '../src/data/synthetic-text.ts'
import { loadModule, WORKLOADS, type WorkloadSize } from '../src/index.ts'
import { InputWriter } from '../src/wire.ts'
import { withExportedGlobals } from './export-globals.ts'
import { runModuleBytes } from './host.ts'

/** Larger inputs that take several steps, for the workloads whose usual tasks finish in a single step. */
const LARGER: Readonly<Record<string, Uint8Array>> = {
  'n-queens': new InputWriter().u32(14).u32(1).u32(1).u8(3).finish(),
  'smith-waterman': proteinPairs(60),
  'word-histogram': utf8(syntheticText(100_000, 1)),
}
const SIZE: Readonly<Record<string, WorkloadSize>> = { 'lucas-lehmer': 'default' }

describe.each([...WORKLOADS.values()])('$name', ({ name, moduleName, plan }) => {
  it('WSM-5 gives the same output when moved to a new instance after every step', async () => {
    const bytes = withExportedGlobals(await loadModule(moduleName))
    const first = plan(SIZE[name] ?? 'default').next().value as readonly Uint8Array[]
    const input = LARGER[name] ?? first.at(-1)!
    const whole = runModuleBytes(bytes, input)
    expect(whole.steps).toBeGreaterThan(1)
    const moved = runModuleBytes(bytes, input, { moveAfterEachStep: true })
    expect(moved.steps).toBe(whole.steps)
    expect(Buffer.from(moved.output)).toEqual(Buffer.from(whole.output))
  })
})

function proteinPairs(count: number): Uint8Array {
  const input = new InputWriter().u32(20).u32(1).u32(count)
  const [a, b] = [utf8(PROTEINS.HBA_HUMAN), utf8(PROTEINS.HBB_HUMAN)]
  for (let i = 0; i < count; i++) input.u32(a.length).bytes(a).u32(b.length).bytes(b)
  return input.finish()
}
