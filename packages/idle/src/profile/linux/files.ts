import { readdirSync, readFileSync } from 'node:fs'

/** Returns the result of `read`, or null if it throws. */
export function orNull<T>(read: () => T): T | null {
  try {
    return read()
  } catch {
    return null
  }
}

/** Reads a file in /proc or /sys; null if it is missing or unreadable. */
export function readKernelFile(path: string): string | null {
  return orNull(() => readFileSync(path, 'utf8').trim())
}

export function listDirectory(folder: string): readonly string[] {
  return orNull(() => readdirSync(folder)) ?? []
}
