import { z } from 'zod'
import { readJsonFile } from '../../runtime/state-files.ts'
import { AGENT_VERSION } from '../../version.ts'

const manifestSchema = z.object({ version: z.string().max(64) })

/** The version of Askee on disk, if it is readable and differs from the running version, as it does after an upgrade. */
export function detectPendingUpgrade(
  manifest: URL = new URL('../../../package.json', import.meta.url),
): string | undefined {
  const version = readJsonFile(manifest, manifestSchema)?.version
  return version === AGENT_VERSION ? undefined : version
}
