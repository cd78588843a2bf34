import type { Fuel } from '@askee/core'
import { MIB } from '@askee/core/units'
import { instrument } from '@askee/wasm'
import { expect, it } from 'vitest'
import type { Executor, SharedImageReader } from '../executor.ts'
import { buildExecutionRequest, executeToOutcome, formatOutcome } from './run.ts'
import { compileWatText } from './wat.ts'

const LIMITS = { memoryBytes: 4 * MIB, outputBytes: 4 * MIB }

/** Creates shared data of any size without storing it: each byte is computed from its offset. */
function patterned(size: number, salt = 0): SharedImageReader & { reads: number } {
  return {
    size,
    reads: 0,
    async read(offset, length) {
      this.reads++
      const bytes = new Uint8Array(Math.max(0, Math.min(length, size - offset)))
      for (let i = 0; i < bytes.length; i++) bytes[i] = ((offset + i) % 251) + salt
      return bytes
    },
  }
}

/**
 * Builds a task that outputs ranges of shared data, one range in each step. Its input lists the ranges (u64 offset, u32 length).
 * @param wait the instructions that a step runs once all ranges have been read; their value is the step's return value
 */
async function reader(wait = '(i32.const 0)'): Promise<Uint8Array> {
  const plain = await compileWatText(`(module
    (import "askee" "input_read" (func $input_read (param i32 i32 i32) (result i32)))
    (import "askee" "output_write" (func $output_write (param i32 i32)))
    (import "askee" "shared_read" (func $shared_read (param i32 i64 i32) (result i32)))
    (memory (export "memory") 64 64)
    (global $at (mut i32) (i32.const 0))
    (func (export "step") (result i32)
      (if (i32.eqz (call $input_read (i32.const 0) (global.get $at) (i32.const 12))) (then (return ${wait})))
      (global.set $at (i32.add (global.get $at) (i32.const 12)))
      (call $output_write (i32.const 16)
        (call $shared_read (i32.const 16) (i64.load (i32.const 0)) (i32.load (i32.const 8))))
      (i32.const 1)))`)
  return instrument(plain).bytes
}

type Range = readonly [offset: number, length: number]

function inputOf(ranges: readonly Range[]): Uint8Array {
  const input = Buffer.alloc(12 * ranges.length)
  for (const [i, [offset, length]] of ranges.entries()) {
    input.writeBigInt64LE(BigInt(offset), 12 * i)
    input.writeUInt32LE(length, 12 * i + 8)
  }
  return input
}

async function expected(shared: SharedImageReader, ranges: readonly Range[]): Promise<string> {
  const parts = ranges.map(([offset, length]) => shared.read(offset < 0 ? shared.size : offset, length))
  return Buffer.concat(await Promise.all(parts)).toString('hex')
}

/** The part of the executor acceptance suite that covers `shared_read`. */
export function registerSharedDataTests(executor: Executor): void {
  const outputOf = async (module: Uint8Array, changes: Parameters<typeof executeToOutcome>[2]) =>
    formatOutcome(await executeToOutcome(executor, module, { ...changes, limits: LIMITS })).split(' ')[0]

  it('CMP-11 reads any range of shared data that is larger than 4 GiB, and nothing past its end', async () => {
    const size = 5 * 1024 * MIB + 1000
    const shared = patterned(size)
    // The scattered reads overwrite every cached page, including the first.
    const scattered = Array.from({ length: 300 }, (_, i): Range => [i * 70_001, 3])
    const edges: Range[] = [
      [size + MIB, 4],
      [-1, 4],
      [size - 5, 100],
      [size, 1],
    ]
    const ranges: Range[] = [[32_760, 16], [2 ** 32 - 9, MIB + 77], ...edges, ...scattered, [1, 9]]
    const output = await outputOf(await reader(), { shared, input: inputOf(ranges) })
    expect(output === (await expected(shared, ranges))).toBe(true)
  })

  it('CMP-11 caches shared data for small sequential reads, separately for each task', async () => {
    const module = await reader()
    const ranges = Array.from({ length: 2000 }, (_, i): Range => [i * 500, 2])
    const task = { input: inputOf(ranges), series: 'shared' }
    for (const shared of [patterned(MIB), patterned(MIB, 1)]) {
      const output = await outputOf(module, { ...task, shared })
      expect(shared.reads).toBeLessThanOrEqual(5)
      expect(output).toBe(await expected(shared, ranges))
    }
    expect(await outputOf(module, task)).toBe('')
  })

  it('CMP-11 reads shared data after resuming from a checkpoint', async () => {
    const [module, shared] = [await reader(), patterned(MIB)]
    const ranges: Range[] = [
      [7, 5],
      [900_000, 5],
    ]
    const task = { shared, input: inputOf(ranges), limits: LIMITS }
    const first = await executeToOutcome(executor, module, { ...task, stopAt: 1n as Fuel })
    if (first.kind !== 'checkpointed') throw new Error(`expected a checkpoint, received ${first.kind}`)
    expect(await outputOf(module, { ...task, resumeFrom: first.checkpoint })).toBe(
      await expected(shared, ranges),
    )
  })

  it('CMP-11 honors a checkpoint request that arrives while a read is pending', async () => {
    const [asked, answer] = [Promise.withResolvers<void>(), Promise.withResolvers<Uint8Array>()]
    const read = () => {
      asked.resolve()
      return answer.promise
    }
    const changes = { shared: { size: 1, read }, input: inputOf([[0, 1]]), limits: LIMITS }
    const execution = await executor.execute(buildExecutionRequest(await reader('(i32.const 1)'), changes))
    await asked.promise
    await execution.checkpoint()
    answer.resolve(Uint8Array.of(1))
    expect((await execution.outcome).kind).toBe('checkpointed')
  })

  it('CMP-11 reports unreadable or truncated shared data as a fault, not as a result', async () => {
    const [module, input] = [await reader(), inputOf([[0, 1]])]
    for (const read of [() => Promise.reject(new Error('disk gone')), async () => new Uint8Array(3)]) {
      expect(await outputOf(module, { input, shared: { size: 9, read } })).toBe('fault/shared-data')
    }
  })
}
