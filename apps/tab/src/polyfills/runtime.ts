/** Browser versions of `process`, and of single functions from several of Node's modules. */
import { GIB } from '@askee/core/units'

/** Only Chromium reports the memory size. */
const ASSUMED_MEMORY_GIB = 4

export function totalmem(): number {
  return ((navigator as { deviceMemory?: number }).deviceMemory ?? ASSUMED_MEMORY_GIB) * GIB
}

export function availableParallelism(): number {
  return navigator.hardwareConcurrency
}

export function networkInterfaces(): object {
  return {}
}

export const process = {
  platform: 'browser',
  env: {},
  constrainedMemory: (): number => 0,
  // Browsers do not report free memory. The tab's memory limit leaves room for checkpoints.
  availableMemory: (): number => Number.POSITIVE_INFINITY,
}

export function setImmediate(callback: () => void): void {
  globalThis.setTimeout(callback)
}

export function setTimeout<T>(
  delay: number,
  value: T,
  { signal }: { signal?: AbortSignal } = {},
): Promise<T> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted()
    const timer = globalThis.setTimeout(() => {
      signal?.removeEventListener('abort', abort)
      resolve(value)
    }, delay)
    const abort = (): void => {
      clearTimeout(timer)
      reject(signal?.reason)
    }
    signal?.addEventListener('abort', abort, { once: true })
  })
}

export function promisify(call: (...args: unknown[]) => void): (...args: unknown[]) => Promise<unknown> {
  return (...args) =>
    new Promise((resolve, reject) =>
      call(...args, (error: unknown, value: unknown) => (error ? reject(error) : resolve(value))),
    )
}

/** Browsers do not limit listeners. */
export function setMaxListeners(): void {}

/** Diagnostics channels have no subscribers in a tab. */
export function channel(): { hasSubscribers: false; publish(): void } {
  return { hasSubscribers: false, publish: () => {} }
}

/** Only key rotations on request set a context, and a tab has none. */
export class AsyncLocalStorage {
  getStore(): undefined {}
}

declare global {
  interface Performance {
    eventLoopUtilization(earlier?: object): ReturnType<typeof eventLoopUtilization>
  }
}

/** Browsers do not report the load of the event loop, so a tab never counts as overloaded. */
export function eventLoopUtilization(): { active: number; idle: number; utilization: number } {
  return { active: 0, idle: 0, utilization: 0 }
}
