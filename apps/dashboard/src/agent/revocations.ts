import type { RevokedView } from '@askee/client'
import { client } from './connection.ts'

const REASON = 'ended in the window'
/** The results of the revocations made in this window, cached because the agent returns each only once. */
const endings = new Map<string, RevokedView>()

/** Revokes a consent, which kills its tasks and deletes its data. */
export async function revokeConsent(id: string): Promise<void> {
  endings.set(id, await client().revoke(id, REASON))
}

export function revocationResult(id: string): RevokedView | undefined {
  return endings.get(id)
}
