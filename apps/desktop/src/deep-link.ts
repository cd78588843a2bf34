/** Longest invitation that a browser or another program may hand over. */
const MAX_LINK = 16_384

/** The first `askee://` link among the arguments of a start; null when there is none that could be one. */
export function linkAmong(args: readonly string[]): string | null {
  return args.find(isLink) ?? null
}

/** Checks only the scheme. Brackets, quote marks and line breaks may be left in: the agent extracts and verifies the link. */
export function isLink(text: string): boolean {
  return text.length <= MAX_LINK && /^[\s<>([`'"]*askee:\/\/join\/[\s!-~]+$/i.test(text)
}
