import { getControlClient } from '../agent/connection.ts'
import { type Manifest, verifyAndParseManifest } from './manifest.ts'
import { truncateAroundLink } from './pasted-text.ts'

/**
 * Opens an invitation through the agent and verifies its signature again here. It grants nothing.
 * @returns the consent id
 * @throws AskeeError `invitation/*`, `domain/*`
 */
export async function openInvitation(text: string): Promise<string> {
  const { id, manifest } = await getControlClient().join(truncateAroundLink(text))
  verifyAndParseManifest(manifest)
  return id
}

/** The manifest of an open invitation; undefined if it is missing or not signed by the requester. */
export function tryParseManifest(text: string | null): Manifest | undefined {
  if (text === null) return undefined
  try {
    return verifyAndParseManifest(text)
  } catch {
    return undefined
  }
}
