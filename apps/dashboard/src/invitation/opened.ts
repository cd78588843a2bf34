import { client } from '../agent/connection.ts'
import { type Manifest, openManifest } from './manifest.ts'
import { aroundLink } from './pasted.ts'

/**
 * Opens an invitation through the agent and verifies its signature again here. It grants nothing.
 * @returns the consent id
 * @throws AskeeError `invitation/*`, `domain/*`
 */
export async function openInvitation(text: string): Promise<string> {
  const { id, manifest } = await client().join(aroundLink(text))
  openManifest(manifest)
  return id
}

/** The manifest of an open invitation; undefined if it is missing or not signed by the requester. */
export function openedManifest(text: string | null): Manifest | undefined {
  if (text === null) return undefined
  try {
    return openManifest(text)
  } catch {
    return undefined
  }
}
