import { explainDialFailure, httpGet, SIGN_IN_ADVICE } from '@askee/network'
import { invitationError } from './errors.ts'

/** Maximum size of an invitation page. The generated page has only a few kilobytes, but may be embedded in a larger web page. */
const MAX_PAGE_BYTES = 1024 * 1024
const MAX_REDIRECTS = 3
/** Matches an https address with the fragment `#askee`. A QR code with any other web address must never cause a request. */
const PAGE_ADDRESS = /https:\/\/[^\s#<>"]{1,2048}(?=#askee)/i

/** Returns the address of the invitation page in a text that contains `https://…#askee…`. */
export function findInvitationPageUrl(text: string): string | undefined {
  return PAGE_ADDRESS.exec(text)?.[0]
}

/**
 * Downloads an invitation page. It requires a valid certificate and follows redirects only to https.
 * @throws AskeeError `invitation/unreachable`, or `invitation/unknown` if the server reports that there is no such page
 */
export async function downloadPage(address: string, signal: AbortSignal): Promise<string> {
  const unreachable = (why: string, cause?: unknown, advice = ''): Error =>
    invitationError('invitation/unreachable', `The page ${address} cannot be read: ${why}.${advice}`, cause)
  let url = URL.parse(address)
  for (let redirects = 0; url?.protocol === 'https:' && redirects <= MAX_REDIRECTS; redirects++) {
    const { status, location, text } = await get(url, signal).catch((error: unknown) => {
      const { cause, error: why } = explainDialFailure(error)
      const reason = cause === 'not-askee' ? 'what answers is not an https server' : why
      throw unreachable(reason, error, ` ${SIGN_IN_ADVICE}`)
    })
    if (status === 200) return text
    if (status === 404 || status === 410)
      throw invitationError(
        'invitation/unknown',
        `The page ${address} does not exist, or no longer. Check the address, or ask for a new invitation.`,
      )
    if (location === undefined) throw unreachable(`the server answers with HTTP ${status}`)
    url = URL.parse(location, url.href)
  }
  throw unreachable('it redirects too often, or to an address without https')
}

async function get(url: URL, signal: AbortSignal) {
  // The user opened this address, as in a browser, and a university may host the page on its intranet.
  const response = await httpGet(url, { accept: 'text/html', allowPrivate: true, signal })
  let text = ''
  for await (const chunk of response.setEncoding('latin1')) {
    text += chunk
    if (text.length > MAX_PAGE_BYTES) break
  }
  return { status: response.statusCode, location: response.headers.location, text }
}
