/** Longest text that the agent searches for a link. */
const MAX_LENGTH = 16_384
/** Characters kept before the link of a longer text: enough for its quote marks. */
const CONTEXT = 100

/** The domain of a bare web address; any other text unchanged. Only for typed text: a scanned code must not cause a lookup this way. */
export function domainOrText(text: string): string {
  return /^\s*https?:\/\/([^/?#\s]+)\/?\s*$/i.exec(text)?.[1] ?? text
}

/** The address of an invitation page, as its poster prints it, marked so that the agent reads it. Only for typed text. */
export function pageOrText(text: string): string {
  return /^\s*https:\/\/[^\s?#]+\s*$/i.test(text) ? `${text.trim()}#askee` : text
}

/** Cuts a long message to the part around its link. The agent unfolds and unquotes the link itself. */
export function aroundLink(text: string): string {
  const start = text.length > MAX_LENGTH ? Math.max(0, text.search(/askee:/i) - CONTEXT) : 0
  return text.slice(start, start + MAX_LENGTH).trim()
}
