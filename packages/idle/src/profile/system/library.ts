import { createRequire } from 'node:module'

/** A C library of the operating system. */
export interface SystemLibrary {
  /** Binds the function with this C prototype. Pointers to structures are passed as buffers. */
  // biome-ignore lint/suspicious/noExplicitAny: the prototype determines the result's type
  func(prototype: string): (...args: unknown[]) => any
}

export type LibraryLoader = (path: string) => SystemLibrary

/**
 * Loads a C library through koffi.
 * @throws if the library is missing, or koffi has no build for this system
 */
export const loadLibrary: LibraryLoader = (path) => {
  // Loaded on first use, because most processes never need it.
  const koffi: typeof import('koffi') = createRequire(import.meta.url)('koffi')
  return koffi.load(path)
}

/** Calls `bind` on first use and caches its result. If binding throws, the returned function always returns null. */
export function createLazyBinding<T>(bind: () => T): () => T | null {
  let bound: T | null | undefined
  return () => {
    try {
      if (bound === undefined) bound = bind()
    } catch {
      bound = null
    }
    return bound
  }
}

/** Returns a sensor that binds its system functions on first use. It reads null if they cannot be bound. */
export function createLazySensor<T>(
  load: LibraryLoader,
  bind: (load: LibraryLoader) => () => T,
): () => T | null {
  const sensor = createLazyBinding(() => bind(load))
  return () => sensor()?.() ?? null
}
