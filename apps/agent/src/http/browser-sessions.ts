import { createHmac, timingSafeEqual } from 'node:crypto'
import { chmodSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { type Clock, type Milliseconds, type Random, toHex } from '@askee/core'
import { z } from 'zod'

/** From the command to the page that it opens. */
const CODE_LIFE: Milliseconds = 60_000
const SESSION_LIFE: Milliseconds = 7 * 24 * 3_600_000
/** Open windows; one more ends the oldest. */
const MAX_SESSIONS = 16

const runtimeSchema = z.object({
  port: z.number().int().min(1).max(65_535),
  sessions: z
    .array(z.object({ id: z.string(), resumeSecret: z.string(), until: z.number() }))
    .max(MAX_SESSIONS),
})
type Runtime = z.output<typeof runtimeSchema>

/**
 * Who is logged in. Each session has two secrets:
 *
 * - Its token opens the control API, and ends with this process. A browser stores it for the page, so a program that takes the port while
 *   the agent is away can read it there: it is worth nothing any more.
 * - Its resume secret logs an open page in again after a restart. It stays in the memory of the page, which sends no more than proofs of it.
 *   Here it is kept in `runtime.json` (mode 0600, beside the socket that opens the same to whoever can read it).
 */
export interface BrowserSessions {
  /** Where the windows of the last run look for the agent; 0 when there are none. */
  readonly port: number
  /** New windows open at `port` from now on. */
  listenAt(port: number): void
  /** A login code: good once, for a minute. One that other users may see is good for this user alone. */
  invite(isSeen: boolean): string
  /** The token for a code, or undefined when it is unknown, used, too old, or for another user. */
  logIn(code: string, isOfAnotherUser: boolean): string | undefined
  isLoggedIn(token: string): boolean
  /** `<id>.<resume secret>` for a page that was loaded with a good token. */
  resumeSecretFor(token: string): string | undefined
  /**
   * Logs in a page that was open before this process began. Nothing that is said can be used by who passes it on: the login code is
   * HMAC(resume secret, `login <nonce>`), which both sides know and neither sends.
   * @param proof HMAC(resume secret, `page <nonce>`)
   * @param port where the page finds this agent
   * @returns HMAC(resume secret, `agent <nonce> <port>`), or undefined when the session is unknown or over, or the proof is wrong
   */
  resume(
    request: { readonly id: string; readonly nonce: string; readonly proof: string },
    port: number,
  ): string | undefined
}

export function createBrowserSessions(
  { clock, random }: { readonly clock: Clock; readonly random: Random },
  file: string,
): BrowserSessions {
  const codes = new Map<
    string,
    { readonly until: number; readonly isSeen: boolean; readonly session?: string }
  >()
  let runtime: Runtime = read(file) ?? { port: 0, sessions: [] }
  const live = (): Runtime['sessions'] => runtime.sessions.filter(({ until }) => until > clock.now())
  const keep = (next: Runtime): void => {
    runtime = next
    write(file, next)
  }
  const secret = (): string => toHex(random.bytes(32))
  /** Makes the tokens of this process. */
  const tokenKey = secret()
  const tokenOf = (id: string): string => `${id}.${hmac(tokenKey, id)}`
  const addCode = (code: string, isSeen: boolean, session?: string): void => {
    for (const [old, { until }] of codes) if (until <= clock.now()) codes.delete(old)
    codes.set(code, { until: clock.now() + CODE_LIFE, isSeen, ...(session === undefined ? {} : { session }) })
  }
  const begin = (): string => {
    const session = { id: secret().slice(0, 16), resumeSecret: secret(), until: clock.now() + SESSION_LIFE }
    keep({ ...runtime, sessions: [session, ...live()].slice(0, MAX_SESSIONS) })
    return session.id
  }
  const sessionOf = (token: string): Runtime['sessions'][number] | undefined =>
    live().find(({ id }) => isSame(token, tokenOf(id)))

  return {
    get port() {
      return live().length === 0 ? 0 : runtime.port
    },
    listenAt(port) {
      keep({ port, sessions: live() })
    },
    invite(isSeen) {
      const code = secret()
      addCode(code, isSeen)
      return code
    },
    logIn(code, isOfAnotherUser) {
      const known = codes.get(code)
      // It stays good for whom it is.
      if (known === undefined || (known.isSeen && isOfAnotherUser)) return undefined
      codes.delete(code)
      if (known.until <= clock.now()) return undefined
      return tokenOf(known.session ?? begin())
    },
    isLoggedIn: (token) => sessionOf(token) !== undefined,
    resumeSecretFor(token) {
      const session = sessionOf(token)
      return session === undefined ? undefined : `${session.id}.${session.resumeSecret}`
    },
    resume({ id, nonce, proof }, port) {
      const session = live().find((one) => one.id === id)
      if (session === undefined || !isSame(proof, hmac(session.resumeSecret, `page ${nonce}`)))
        return undefined
      addCode(hmac(session.resumeSecret, `login ${nonce}`), false, id)
      return hmac(session.resumeSecret, `agent ${nonce} ${port}`)
    },
  }
}

/** How long it takes tells nothing of the secret. */
function isSame(given: string, secret: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(secret)]
  return a.length === b.length && timingSafeEqual(a, b)
}

function hmac(secret: string, text: string): string {
  return createHmac('sha256', secret).update(text).digest('hex')
}

/** Undefined when there is none, or none that can be read: everybody logs in again. */
function read(file: string): Runtime | undefined {
  try {
    return runtimeSchema.parse(JSON.parse(readFileSync(file, 'utf8')))
  } catch {
    return undefined
  }
}

function write(file: string, runtime: Runtime): void {
  const next = `${file}.next`
  rmSync(next, { force: true })
  writeFileSync(next, JSON.stringify(runtime), { mode: 0o600, flag: 'wx' })
  chmodSync(next, 0o600)
  renameSync(next, file)
}
