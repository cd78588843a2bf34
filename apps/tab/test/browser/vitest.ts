/** The part of vitest that the acceptance suites use, for a Web Worker. */
import { assert } from 'chai'

type Body = () => unknown
/** The error of each test by its name, or null if it passed. */
export type TestResults = Record<string, string | null>

const TIMEOUT_MS = 120_000
const steps: { name: string; body: Body; isHook: boolean }[] = []
const cleanups: Body[] = []

export function describe(name: string, define: () => void): void {
  define()
  for (const body of cleanups.splice(0)) steps.push({ name: `after ${name}`, body, isHook: true })
}
export const it = (name: string, ...rest: unknown[]): void =>
  void steps.push({ name, body: rest.find((one) => typeof one === 'function') as Body, isHook: false })
export const beforeAll = (body: Body): void =>
  void steps.push({ name: `setup ${steps.length}`, body, isHook: true })
export const afterAll = (body: Body): void => void cleanups.push(body)

export async function runTests(): Promise<TestResults> {
  const results: TestResults = {}
  for (const { name, body, isHook } of steps.splice(0)) {
    try {
      await Promise.race([body(), new Promise((_, reject) => setTimeout(reject, TIMEOUT_MS, 'timed out'))])
      if (!isHook) results[name] = null
    } catch (error) {
      results[name] = `${error} ${(error as { actual?: { message?: string } }).actual?.message ?? ''}`
      console.log(`${name}: ${results[name]}`.slice(0, 200))
    }
  }
  return results
}

const MATCHERS = {
  toBe: assert.strictEqual,
  toBeDefined: assert.isDefined,
  toBeUndefined: assert.isUndefined,
  toBeGreaterThan: assert.isAbove,
  toBeGreaterThanOrEqual: assert.isAtLeast,
  toBeLessThan: assert.isBelow,
  toBeLessThanOrEqual: assert.isAtMost,
  toContain: assert.include,
  toEqual: assert.deepEqual,
  toHaveLength: assert.lengthOf,
  toMatch: assert.match,
  toMatchObject: assert.containSubset,
  toThrow: assert.throws,
} as Record<string, (actual: unknown, expected: unknown) => void>

export function expect(actual: unknown): object {
  const bind = (withValue: (check: (value: unknown) => void) => unknown): object =>
    Object.fromEntries(
      Object.entries(MATCHERS).map(([name, match]) => [
        name,
        (expected: unknown) => withValue((value) => match(value, expected)),
      ]),
    )
  const rejects = bind((check) =>
    (actual as Promise<unknown>).then(() => assert.fail('expected a rejection'), check),
  )
  return { ...bind((check) => check(actual)), rejects }
}
