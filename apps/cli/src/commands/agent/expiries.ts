import type { ControlClient, ExpiryView } from '@askee/client'
import { errorCode } from '@askee/core'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText } from '../../terminal/output.ts'

/** What expires soon or has just expired. An agent up to version 0.6.0 has no such list. */
export function listExpiries(client: Pick<ControlClient, 'expiries'>): Promise<ExpiryView[]> {
  return client.expiries().catch((error: unknown) => {
    if (errorCode(error) === 'control/not-found') return []
    throw error
  })
}

/** Formats each expiry with its remedy, ready to paste. */
export function formatExpiries(expiries: readonly ExpiryView[] = []): string[] {
  return expiries.map(({ hasExpired, message }) =>
    makeCommandsPasteable(`${hasExpired ? 'EXPIRED' : 'EXPIRES'}   ${escapeTerminalText(message)}`),
  )
}
