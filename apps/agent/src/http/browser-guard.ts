import type { IncomingHttpHeaders } from 'node:http'

/** What of a request decides whether it is looked at. */
export interface BrowserRequest {
  readonly method: string
  readonly path: string
  readonly headers: IncomingHttpHeaders
}

/** Why a request is refused; the code is stable. */
export interface Refusal {
  readonly status: 401 | 403 | 404 | 405 | 421
  readonly code: string
  readonly detail: string
}

/**
 * Whether a request comes from the agent's own page. Any page that a person has open may send requests to this port; a browser says
 * of each where it comes from (Fetch Metadata, and Origin), and under which name it looked for the agent.
 * @param port at which the agent listens
 */
export function refusalOf({ method, path, headers }: BrowserRequest, port: number): Refusal | null {
  const hosts = [`127.0.0.1:${port}`, `localhost:${port}`]
  const { host = '', origin } = headers
  if (!hosts.includes(host)) {
    // A foreign name that was made to lead here: DNS rebinding.
    return refusal(421, 'browser/host', `the agent answers at ${hosts[0]} only`)
  }
  if (origin !== undefined && origin !== `http://${host}`) {
    return refusal(403, 'browser/origin', 'the request comes from another page')
  }
  const site = headers['sec-fetch-site']
  if (site === undefined || site === 'same-origin') return null
  // Opened by a person or a link: the page alone, which holds nothing, and which no frame shows.
  const opens = headers['sec-fetch-mode'] === 'navigate' && headers['sec-fetch-dest'] === 'document'
  if (method === 'GET' && path === '/' && opens) return null
  return refusal(403, 'browser/site', 'the request comes from another site')
}

export function refusal(status: Refusal['status'], code: string, detail: string): Refusal {
  return { status, code, detail }
}

/** For every answer: scripts and styles from this page's own files only, none inline, no frame around it, no other address. */
export const PAGE_HEADERS = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' blob: data:",
    "connect-src 'self'",
    "form-action 'none'",
    "base-uri 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; '),
  'permissions-policy': 'camera=(self), microphone=(), geolocation=()',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
} as const
