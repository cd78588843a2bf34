import type { ExpiryView } from '@askee/client'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText } from '../../terminal/output.ts'

/** Formats each expiry with its remedy, ready to paste. */
export function formatExpiries(expiries: readonly ExpiryView[]): string[] {
  return expiries.map(({ hasExpired, message }) =>
    makeCommandsPasteable(`${hasExpired ? 'EXPIRED' : 'EXPIRES'}   ${escapeTerminalText(message)}`),
  )
}
