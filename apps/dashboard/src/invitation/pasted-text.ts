import { completeWebAddress } from '@askee/core/text'

/** Longest text that the agent searches for a link. */
const MAX_LENGTH = 16_384
/** How many characters before the link are kept when a long text is cut, so that an opening quotation mark is not lost. */
const CONTEXT = 100

/**
 * Returns the domain if the text is a web address without a path, or else the text unchanged. Use it only for typed
 * text, because a scanned QR code must not trigger a domain lookup.
 */
export function extractDomainIfUrl(text: string): string {
  return /^\s*https?:\/\/([^/?#\s]+)\/?\s*$/i.exec(text)?.[1] ?? text
}

/** Appends `#askee` to a typed https address, which makes the agent fetch the address as an invitation page. */
export function appendInvitationFragment(text: string): string {
  const address = text.includes('/') ? completeWebAddress(text) : text
  return /^https:\/\/[^\s?#]+$/i.test(address) ? `${address}#askee` : text
}

/** Truncates a long message to the part around its invitation link. The agent then extracts the link from that part. */
export function truncateAroundLink(text: string): string {
  const start = text.length > MAX_LENGTH ? Math.max(0, text.search(/askee:/i) - CONTEXT) : 0
  return text.slice(start, start + MAX_LENGTH).trim()
}
