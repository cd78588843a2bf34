import type { IncomingHttpHeaders } from 'node:http'

/** The parts of a request that the origin check reads. */
export interface BrowserRequest {
  readonly method: string
  readonly path: string
  readonly headers: IncomingHttpHeaders
}

/** Why a request is refused. `code` is stable. */
export interface HttpRefusal {
  readonly status: 401 | 403 | 404 | 405 | 421
  readonly code: string
  readonly detail: string
}

/**
 * Returns a refusal unless the request comes from the agent's own page. Any open web page can send requests to this
 * port, but browsers report each request's origin (Fetch Metadata, Origin) and the host name that it used.
 * @param port the port that received the request
 */
export function checkOrigin({ method, path, headers }: BrowserRequest, port: number): HttpRefusal | null {
  const hosts = [`127.0.0.1:${port}`, `localhost:${port}`]
  const { host = '', origin } = headers
  // Prevents DNS rebinding.
  if (!hosts.includes(host))
    return createRefusal(421, 'browser/host', `the agent answers at ${hosts[0]} only`)
  if (origin !== undefined && origin !== `http://${host}`) {
    return createRefusal(403, 'browser/origin', 'the request comes from another page')
  }
  const site = headers['sec-fetch-site']
  if (site === undefined || site === 'same-origin') return null
  // A top-level navigation may load the page itself, which contains no data.
  const opens = headers['sec-fetch-mode'] === 'navigate' && headers['sec-fetch-dest'] === 'document'
  if (method === 'GET' && path === '/' && opens) return null
  return createRefusal(403, 'browser/site', 'the request comes from another site')
}

export function createRefusal(status: HttpRefusal['status'], code: string, detail: string): HttpRefusal {
  return { status, code, detail }
}

/** The headers of every response. They forbid inline code, framing, and all content but the page's own scripts and styles. */
export const SECURITY_HEADERS = {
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
