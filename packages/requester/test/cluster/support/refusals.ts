import type { ConsentGate } from '@askee/consent'
import { AskeeError } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'

/** Wraps a consent gate so that it passes only the first `checks` checks and denies all later ones. */
export function expiringAfterChecks(checks: number): (gate: ConsentGate) => ConsentGate {
  return (gate) =>
    overrideMethods(gate, {
      check: (id, question) => {
        if (checks-- <= 0) throw new AskeeError('consent/expired', 'it has just ended')
        return gate.check(id, question)
      },
    })
}

/** Returns the error code with which a request was refused, or undefined if it succeeded. */
export async function getRefusalCode(promise: Promise<unknown>): Promise<unknown> {
  const error = await promise.then(
    () => undefined,
    (thrown: unknown) => thrown,
  )
  if (!(error instanceof AskeeError)) return error
  return error.code === 'mesh/refused' ? (error.details as { code: string }).code : error.code
}
