import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import type { Worker } from 'node:worker_threads'
import type { Milliseconds } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { HOUR, MINUTE } from '@askee/core/units'
import { type Assertion, expect } from 'vitest'

type Matcher = Extract<keyof Assertion, `to${string}`>
type AsyncMatchers = Record<Matcher, (...expected: unknown[]) => Promise<void>>

const isFileBusy = (): boolean => process.getActiveResourcesInfo().some((name) => /^(FS|Close)Req/.test(name))

const isPrimitive = (value: unknown): boolean => Object(value) !== value

/** Copies a primitive or an array of primitives. Returns undefined for other values, which may change in place. */
function snapshotOf(value: unknown): { value: unknown } | undefined {
  if (isPrimitive(value)) return { value }
  return Array.isArray(value) && value.every(isPrimitive) ? { value: [...value] } : undefined
}

/**
 * Virtual time that jumps to its next timer whenever no code can run, so a test simply awaits what it needs. It starts with its
 * first timer. It stands still during file operations, while a worker thread runs, and during operations passed to `hold`.
 */
export class RunningTime extends VirtualTime {
  #state: 'new' | 'running' | 'stopped' = 'new'
  #step = Promise.withResolvers<void>()
  readonly #holds = new Set<Promise<unknown>>()

  override after(delay: Milliseconds, callback: () => void): () => void {
    if (this.#state === 'new') void this.#run()
    return super.after(delay, callback)
  }

  /** Stops time until a real operation has settled. The operation must not wait for this time's timers. */
  hold<T>(operation: Promise<T>): Promise<T> {
    const release = (): boolean => this.#holds.delete(held)
    const held: Promise<unknown> = operation.then(release, release)
    this.#holds.add(held)
    return operation
  }

  /** Like `expect.poll`, but checks after every timer, and fails after `timeout` of virtual time. */
  eventually(probe: () => unknown, timeout: Milliseconds = 5 * MINUTE): AsyncMatchers {
    const check = async (matcher: Matcher, expected: unknown[]): Promise<void> => {
      let isLate = false
      const cancel = this.after(timeout, () => {
        isLate = true
      })
      let rejected: unknown
      const isLastTry = (): boolean => isLate || this.#state === 'stopped'
      for (;;) {
        try {
          const value = await probe()
          const snapshot = snapshotOf(value)
          // A failing assertion costs more than most timers, and most timers do not change the value.
          if (snapshot === undefined || !isDeepStrictEqual(snapshot, rejected) || isLastTry()) {
            rejected = snapshot
            const assertion = expect(value)
            Reflect.apply(assertion[matcher] as () => void, assertion, expected)
            return cancel()
          }
        } catch (error) {
          if (isLastTry()) throw error
        }
        await this.#step.promise
      }
    }
    return new Proxy({} as AsyncMatchers, {
      get:
        (_, matcher: Matcher) =>
        (...expected: unknown[]) =>
          check(matcher, expected),
    })
  }

  stop(): void {
    this.#state = 'stopped'
  }

  async #run(): Promise<void> {
    this.#state = 'running'
    const holdForThread = (thread: Worker): void => void this.hold(once(thread, 'exit'))
    process.on('worker', holdForThread)
    const mustWait = (): boolean => this.#state === 'stopped' || this.#holds.size > 0 || isFileBusy()
    while (this.#state === 'running') {
      // The second check follows the first timer, so this runs at most one.
      let checks = 0
      await this.advance(HOUR, () => checks++ > 0 || mustWait())
      if (this.#holds.size > 0) await Promise.race(this.#holds)
      else if (checks === 1 && isFileBusy()) await sleep(1)
      this.#step.resolve()
      this.#step = Promise.withResolvers()
    }
    process.off('worker', holdForThread)
  }
}
