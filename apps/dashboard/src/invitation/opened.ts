import { client } from '../agent/connection.ts'
import { type Manifest, openManifest } from './manifest.ts'
import { aroundLink } from './pasted.ts'

/**
 * Opens an invitation at the agent and checks its signature here too. Grants nothing.
 * @returns the id under which it can be read
 * @throws AskeeError `invitation/*`, `domain/*`
 */
export async function openInvitation(text: string): Promise<string> {
  const { id, manifest } = await client().join(aroundLink(text))
  openManifest(manifest)
  return id
}

/** What waits for an answer, undefined when it cannot be shown: terms that were written on this machine are no invitation. */
export function openedManifest(text: string | null): Manifest | undefined {
  if (text === null) return undefined
  try {
    return openManifest(text)
  } catch {
    return undefined
  }
}
