import { randomUUID } from 'node:crypto'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** How a file system compares and restricts file names. */
export interface FileNameRules {
  readonly ignoresCase: boolean
  /** Whether the file system treats the composed and decomposed Unicode forms of a letter such as é as the same name. */
  readonly normalizesUnicode: boolean
  /** Whether the file system refuses the characters and names that Windows reserves, as FAT, exFAT, NTFS and SMB shares do. */
  readonly hasReservedNames: boolean
}

/** Detects a folder's naming rules by creating test files, because the rules depend on the disk, not on the OS. */
export function probeNameRules(directory: string): FileNameRules {
  const stem = join(directory, `.askee-probe-${randomUUID()}`)
  const finds = (written: string, read: string): boolean => {
    try {
      writeFileSync(stem + written, '')
    } catch {
      return false
    }
    const isFound = existsSync(stem + read)
    rmSync(stem + written)
    return isFound
  }
  return {
    ignoresCase: finds('A', 'a'),
    normalizesUnicode: finds('\u00e9', 'e\u0301'),
    hasReservedNames: !finds('?', '?'),
  }
}

/** Normalizes a name, so that two names are equal if the file system treats them as the same file. */
export function normalizeFileName(name: string, { ignoresCase, normalizesUnicode }: FileNameRules): string {
  const cased = ignoresCase ? name.toUpperCase().toLowerCase() : name
  return normalizesUnicode ? cased.normalize('NFC') : cased
}

/**
 * Matches what Windows refuses in a file name: reserved characters, a final dot or space, and the first letter of a device
 * name such as `aux.txt`.
 */
const RESERVED = /[<>:"\\|?*\p{Cc}]|[. ]$|^(?=(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$))./giu

/** Percent-encodes the characters of a path segment that the file system refuses: `:` becomes `%3A`. */
export function escapeReservedCharacters(segment: string, { hasReservedNames }: FileNameRules): string {
  if (!hasReservedNames) return segment
  return segment.replace(
    RESERVED,
    (found) => `%${found.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`,
  )
}
