/** Maximum length of a link passed by another program. */
const MAX_LINK = 16_384

/** The first invitation link among the command line arguments; null if there is none. */
export function findLinkArgument(args: readonly string[]): string | null {
  return args.find(isLink) ?? null
}

/** Checks only the scheme. Brackets, quote marks and line breaks may be left in: the agent extracts and verifies the link. */
export function isLink(text: string): boolean {
  return text.length <= MAX_LINK && /^[\s<>([`'"]*askee:\/\/join\/[\s!-~]+$/i.test(text)
}
