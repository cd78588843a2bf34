import type { ConsentGate, ConsentQuestion } from '@askee/consent'
import { AskeeError } from '@askee/core'

/**
 * The same gate, in which a consent is as if suspended while there is a reason: its requester waits, and blames nobody.
 * @param reason why nothing is done under a consent that covers the question; undefined when there is none
 */
export function suspendableGate(
  gate: ConsentGate,
  reason: (question: ConsentQuestion) => string | undefined,
): ConsentGate {
  return {
    covering: (question) => (reason(question) === undefined ? gate.covering(question) : undefined),
    check(consentId, question) {
      const permissions = gate.check(consentId, question)
      const why = reason(question)
      if (why !== undefined)
        throw new AskeeError('consent/suspended', `work is suspended on this node: ${why}`)
      return permissions
    },
    hasEnded: (consentId) => gate.hasEnded(consentId),
    limitsOf: (consentId) => gate.limitsOf(consentId),
  }
}
