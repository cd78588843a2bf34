import type { ConsentClause, ConsentGate } from '@askee/consent'

/** Whether the text of a token's consent names this behavior. */
export function isAllowed(
  consents: Pick<ConsentGate, 'limitsOf'>,
  { consent }: { readonly consent: string },
  clause: ConsentClause,
): boolean {
  return consents.limitsOf(consent)?.clauses.includes(clause) === true
}
