import { readFileSync } from 'node:fs'
import { z } from 'zod'
import { VERSION } from '../../version.ts'

const manifestSchema = z.object({ version: z.string().max(64) })

/**
 * The version of the files on disk where it is another one: somebody upgraded Askee, and this process is still the old one. Undefined
 * where it is the same, or cannot be read.
 */
export function pendingUpgrade(
  manifest: URL = new URL('../../../package.json', import.meta.url),
): string | undefined {
  try {
    const { version } = manifestSchema.parse(JSON.parse(readFileSync(manifest, 'utf8')))
    return version === VERSION ? undefined : version
  } catch {
    return undefined
  }
}
