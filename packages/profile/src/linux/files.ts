import { readdirSync, readFileSync } from 'node:fs'

/** Reads a file in /proc or /sys; null if it is missing or unreadable. */
export function readKernelFile(path: string): string | null {
  try {
    return readFileSync(path, 'utf8').trim()
  } catch {
    return null
  }
}

export function listDirectory(folder: string): readonly string[] {
  try {
    return readdirSync(folder)
  } catch {
    return []
  }
}
