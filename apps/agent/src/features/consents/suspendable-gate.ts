import type { ConsentGate, WorkRequest } from '@askee/consent'
import { AskeeError } from '@askee/core'

/**
 * Wraps a consent gate so that consents appear suspended while `reason` returns a text. The requester then waits and does not
 * blame this node.
 * @param reason returns why this work is suspended, or undefined if it is not
 */
export function createSuspendableGate(
  gate: ConsentGate,
  reason: (question: WorkRequest) => string | undefined,
): ConsentGate {
  return {
    covering: (question) => (reason(question) === undefined ? gate.covering(question) : undefined),
    check(consentId, question) {
      const permissions = gate.check(consentId, question)
      const why = reason(question)
      if (why !== undefined)
        throw new AskeeError('consent/suspended', `work is suspended on this computer: ${why}`)
      return permissions
    },
    hasEnded: (consentId) => gate.hasEnded(consentId),
    limitsOf: (consentId) => gate.limitsOf(consentId),
  }
}
