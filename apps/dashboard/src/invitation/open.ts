import { getControlClient } from '../agent/connection.ts'
import { type Manifest, verifyAndParseManifest } from './manifest.ts'
import { truncateAroundLink } from './pasted-text.ts'

/**
 * Asks the agent to open an invitation, and verifies the signature of the returned manifest. Opening an invitation
 * grants no consent.
 * @returns the consent id
 * @throws AskeeError `invitation/*`, `domain/*`
 */
export async function openInvitation(text: string): Promise<string> {
  const { id, manifest } = await getControlClient().join(truncateAroundLink(text))
  verifyAndParseManifest(manifest)
  return id
}

/** Verifies and parses a signed manifest. Returns undefined if `text` is null, malformed or wrongly signed. */
export function tryParseManifest(text: string | null): Manifest | undefined {
  if (text === null) return undefined
  try {
    return verifyAndParseManifest(text)
  } catch {
    return undefined
  }
}
