import type { RevocationResultView } from '@askee/client'
import { getControlClient } from './connection.ts'

const REASON = 'ended in the window'
/** The result of each revocation made in this window, by consent ID. The agent returns a result only once, so it is kept here. */
const results = new Map<string, RevocationResultView>()

/** Revokes a consent, which kills its tasks and deletes its data. */
export async function revokeConsent(id: string): Promise<void> {
  results.set(id, await getControlClient().revoke(id, REASON))
}

export function getRevocationResult(id: string): RevocationResultView | undefined {
  return results.get(id)
}
