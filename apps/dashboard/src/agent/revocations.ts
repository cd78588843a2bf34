import type { RevocationResultView } from '@askee/client'
import { getControlClient } from './connection.ts'

const REASON = 'ended in the window'
/** The result of each revocation made in this window, by consent ID. The agent returns a result only once, so it is kept here. */
const results = new Map<string, RevocationResultView>()

/** Revokes all consents of a project, which kills their tasks and deletes their data. */
export async function revokeConsent(id: string): Promise<void> {
  results.set(id, await getControlClient().revoke(id, REASON, true))
}

export function getRevocationResult(id: string): RevocationResultView | undefined {
  return results.get(id)
}
