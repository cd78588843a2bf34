import { searchCopiedText } from '@askee/core/copied-text'

/** Maximum length of a link passed by another program. */
const MAX_LINK = 16_384

/** The first invitation link among the command line arguments; null if there is none. */
export function findLinkArgument(args: readonly string[]): string | null {
  return args.find(isInvitationLink) ?? null
}

/** Whether the text looks like an invitation link. Only the scheme is checked, because the agent verifies the link. */
export function isInvitationLink(text: string): boolean {
  const match = (reading: string): string[] => /^[\s<([`'"“]*askee:\/\/join\/[\s!-~”]+$/i.exec(reading) ?? []
  return text.length <= MAX_LINK && searchCopiedText(text, match).length > 0
}
