import type { Timestamp } from '@askee/core'
import type { BehavioralEvent, LoginAttempt } from '../monitor/records.ts'
import { parseTimestamp } from './time.ts'

/** One entry of a web server's access log. */
export interface LoggedRequest {
  /** The virtual host, if the log names it. */
  readonly site: string | undefined
  /** The client's address or host name. */
  readonly client: string
  readonly time: string | number
  /** `method` and `target` are arbitrary text if the client did not speak HTTP. */
  readonly method: string
  readonly target: string
  readonly status: number
}

/** Unauthorized, Forbidden and Too Many Requests. Not Found is no failure, because every crawler causes it. */
const REFUSALS = new Set([401, 403, 429])
/** The default response of nginx's rate limiter. */
const UNAVAILABLE = 503
const FIRST_SERVER_ERROR = 500

const LOGIN_SCRIPT = /\/(wp-login|xmlrpc)\.php(?:\/|$)/i
/** The forms of wp-login.php that check no account's password. WordPress treats any unknown action as a login. */
const OTHER_ACTIONS = new Set([
  'confirm_admin_email',
  'logout',
  'lostpassword',
  'postpass',
  'register',
  'resetpass',
  'retrievepassword',
  'rp',
])

/**
 * @param source the default if the log names no site
 * @returns the event, or the reason why the request's time is invalid
 */
export function requestToEvent(
  request: LoggedRequest,
  source: string,
  now: Timestamp,
): BehavioralEvent | string {
  const at = parseTimestamp(request.time, now)
  if (typeof at === 'string') return at
  const { site: agent = source, status } = request
  const login = findLoginAttempt(request)
  const isGuess = login !== null && login.outcome !== 'accepted'
  return {
    agent,
    type: isGuess ? `POST ${login.script}` : `status ${status}`,
    at,
    failed: isGuess || REFUSALS.has(status) || status >= FIRST_SERVER_ERROR,
    request: { login },
  }
}

function findLoginAttempt({ client, method, target, status }: LoggedRequest): LoginAttempt | null {
  if (method !== 'POST') return null
  const [path = ''] = target.split('?', 1)
  const name = LOGIN_SCRIPT.exec(decodePercentEscapes(path))?.[1]?.toLowerCase()
  if (name === undefined) return null
  const query = new URLSearchParams(target.slice(path.length + 1))
  const isForm = name === 'wp-login'
  // Of a repeated parameter, PHP uses the last value. Jetpack calls xmlrpc.php all day, with a token instead of a password.
  if (isForm ? OTHER_ACTIONS.has(query.getAll('action').at(-1) ?? '') : query.get('for') === 'jetpack')
    return null
  const attempt = {
    script: isForm ? 'wp-login.php' : 'xmlrpc.php',
    // A substring would keep the whole chunk of the log in memory.
    address: structuredClone(client),
  } as const
  if (status === 200) return { ...attempt, outcome: 'answered' }
  if (status === 302 && isForm) return { ...attempt, outcome: 'accepted' }
  return REFUSALS.has(status) || status === UNAVAILABLE ? { ...attempt, outcome: 'blocked' } : null
}

/** Unlike `decodeURIComponent`, accepts malformed escapes. */
function decodePercentEscapes(path: string): string {
  return path.replace(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
}
