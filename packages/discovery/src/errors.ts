import { AskeeError } from '@askee/core'

/** Stable codes for why an invitation cannot be opened. */
export type InvitationErrorCode =
  /** The file is neither a supported image nor text with a link. */
  | 'invitation/not-a-picture'
  | 'invitation/too-large'
  /** The image contains no readable QR code. */
  | 'invitation/no-code'
  /** The link or QR code is not an Askee invitation. */
  | 'invitation/not-askee'
  | 'invitation/damaged'
  /** The text has the readiness codes of several volunteers. */
  | 'invitation/several'
  /** The link has an unsupported format version. */
  | 'invitation/version'
  /** The manifest does not match its signer or the digest in the link. */
  | 'invitation/forged'
  | 'invitation/expired'
  /** This node issued the invitation itself. */
  | 'invitation/own'
  /** The inviting node does not respond. */
  | 'invitation/unreachable'
  /** The inviting node does not know the invitation, or has dropped it because it expired or was withdrawn. */
  | 'invitation/unknown'
  /** This node has no address that others could reach. */
  | 'invitation/no-address'
  /** The volunteer publishes no verified readiness, has closed its inbox, or has blocked the sender. */
  | 'invitation/not-ready'
  /** The volunteer's inbox has reached one of its limits. */
  | 'invitation/inbox-full'

/** For volunteers and researchers, wherever an invitation has only private addresses. */
export const OWN_NETWORK_TEXT = "This invitation works only in the project's own network."

export function invitationError(
  code: InvitationErrorCode,
  text: string,
  cause?: unknown,
): AskeeError<InvitationErrorCode> {
  return new AskeeError(code, text, {}, cause === undefined ? undefined : { cause })
}

export function ownInvitationError(): AskeeError<InvitationErrorCode> {
  return invitationError(
    'invitation/own',
    'This is your own invitation: open it on another computer. To try Askee on this one, start the practice project in the window: askee ui',
  )
}
