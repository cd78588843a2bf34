import { readFileSync } from 'node:fs'
import { z } from 'zod'
import { VERSION } from '../../version.ts'

const manifestSchema = z.object({ version: z.string().max(64) })

/** The version on disk if Askee was upgraded while this process was running. Undefined if it is the same or unreadable. */
export function detectPendingUpgrade(
  manifest: URL = new URL('../../../package.json', import.meta.url),
): string | undefined {
  try {
    const { version } = manifestSchema.parse(JSON.parse(readFileSync(manifest, 'utf8')))
    return version === VERSION ? undefined : version
  } catch {
    return undefined
  }
}
