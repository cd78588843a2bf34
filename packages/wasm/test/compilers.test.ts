import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { DEEP_STACK_BUDGET, V8_STACK_KB } from '../src/index.ts'

const run = promisify(execFile)
const script = (name: string): string => fileURLToPath(new URL(`support/${name}`, import.meta.url))
const COUNT = chooseCaseCount(50, 150)
const BASELINE = ['--liftoff-only']
const OPTIMIZING = ['--no-liftoff', '--no-wasm-tier-up']

async function lines(flags: readonly string[], name: string, ...args: string[]): Promise<string[]> {
  const { stdout } = await run(process.execPath, [...flags, script(name), ...args], { maxBuffer: 1 << 26 })
  return stdout.trim().split('\n')
}

describe("V8's baseline and optimizing compilers", () => {
  it('WSM-1 baseline and optimizing V8 give the same output, trap, fuel, memory and globals', async () => {
    const [first, second] = await Promise.all([
      lines(BASELINE, 'run-batch.ts', '1000', `${COUNT}`),
      lines(OPTIMIZING, 'run-batch.ts', '1000', `${COUNT}`),
    ])
    expect(first).toHaveLength(COUNT)
    expect(second).toEqual(first)
    const traps = new Set(first.map((line) => line.split(' ')[1]))
    expect(traps).toContain('null')
    expect(traps).toContain('out-of-fuel')
    expect(traps.size).toBeGreaterThan(4)
  })

  it('WSM-3 infinite recursion traps at the same depth on both compilers, well within the native stack', async () => {
    // Less than V8's default of 984 KiB, to show the margin.
    const small = '--stack-size=700'
    const [first, second] = await Promise.all([
      lines([small, ...BASELINE], 'frames.ts'),
      lines([small, ...OPTIMIZING], 'frames.ts'),
    ])
    expect(second).toEqual(first)
    expect(first.length).toBeGreaterThan(40)
    for (const line of first) {
      const [name, end, depth, stack] = line.split(';')
      expect(end, name).toBe('unreachable')
      expect(Number(depth), name).toBeGreaterThan(0)
      expect(Number(stack), name).toBeLessThan(0)
    }
    expect(V8_STACK_KB * 1024).toBeGreaterThan(1.5 * DEEP_STACK_BUDGET)
  })

  it('WSM-3 a module with a deep stack recurses about eight times as deep without overflowing the native stack', async () => {
    const given = `--stack-size=${V8_STACK_KB}`
    const [first, second, plain] = await Promise.all([
      lines([given, ...BASELINE], 'frames.ts', '--deep'),
      lines([given, ...OPTIMIZING], 'frames.ts', '--deep'),
      lines(BASELINE, 'frames.ts'),
    ])
    expect(second).toEqual(first)
    const depths = (all: readonly string[]): number[] => all.map((line) => Number(line.split(';')[2]))
    expect(first.every((line) => line.includes(';unreachable;'))).toBe(true)
    depths(first).forEach((depth, shape) => {
      expect(depth / depths(plain)[shape]!).toBeGreaterThan(7)
    })
  })

  it('WSM-3 without instrumentation, infinite recursion overflows the native stack at a different depth on each compiler', async () => {
    const [first, second] = await Promise.all([
      lines(BASELINE, 'frames.ts', '--raw'),
      lines(OPTIMIZING, 'frames.ts', '--raw'),
    ])
    expect(first.every((line) => line.includes(';native stack;'))).toBe(true)
    expect(second).not.toEqual(first)
  })
})
