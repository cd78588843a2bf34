import type { Uses } from '../../http/components.ts'

/**
 * Ends the audit alarms by starting a new log, and suspends every consent.
 * @returns the ids of the suspended consents
 * @throws AskeeError `audit/nothing-to-accept`, `audit/reason`
 */
export async function acceptAuditState(
  { audit, consents }: Uses<'audit' | 'consents'>,
  reason: string,
): Promise<string[]> {
  const { health, checkpointing } = audit.watch
  health.assertHeld()
  // Suspend first: accepting the state allows work again, and it may contain a live consent that was revoked since.
  const suspended = consents.suspendAfterRestore('it comes from an older state of this computer')
  await health.accept(reason)
  checkpointing.sign()
  await checkpointing.cosign()
  return suspended.map(({ id }) => id)
}
