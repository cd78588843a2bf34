import { readFileSync } from 'node:fs'
import { z } from 'zod'
import { AGENT_VERSION } from '../../version.ts'

const manifestSchema = z.object({ version: z.string().max(64) })

/**
 * Returns the version of Askee on disk if it differs from the running version, as it does after an upgrade. Returns undefined
 * if the versions are equal or the version on disk cannot be read.
 */
export function detectPendingUpgrade(
  manifest: URL = new URL('../../../package.json', import.meta.url),
): string | undefined {
  try {
    const { version } = manifestSchema.parse(JSON.parse(readFileSync(manifest, 'utf8')))
    return version === AGENT_VERSION ? undefined : version
  } catch {
    return undefined
  }
}
