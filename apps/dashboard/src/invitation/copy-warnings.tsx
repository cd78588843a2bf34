import type { JSX } from 'preact'
import { lookUp, messages } from '../i18n/index.ts'

type Warnings = readonly { code: string; text: string }[] | undefined

/** What was left out of the text of each opened invitation, by its ID, for the screen that then shows its terms. */
export const invitationWarnings = new Map<string, Warnings>()

/** The IDs of the invitations that a pairing code has opened. */
export const pairedInvitations = new Set<string>()

/** Says which parts of a typed or pasted text were not used. */
export function CopyWarnings({ warnings = [] }: { warnings: Warnings }): JSX.Element {
  return (
    <>
      {warnings.map(({ code, text }) => (
        <p key={text} role="alert">
          {lookUp(messages.copyWarnings, code) ?? text}
        </p>
      ))}
    </>
  )
}
