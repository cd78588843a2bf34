import { createHmac, timingSafeEqual } from 'node:crypto'
import { chmodSync, rmSync, writeFileSync } from 'node:fs'
import { type Milliseconds, renameWithRetrySync, toHex } from '@askee/core'
import { z } from 'zod'
import type { SystemPorts } from '../runtime/context.ts'
import { readJsonFile } from '../runtime/state-files.ts'

/** How long a login code is valid. */
const CODE_LIFETIME: Milliseconds = 60_000
const SESSION_LIFETIME: Milliseconds = 7 * 24 * 3_600_000
/** Maximum number of browser sessions. A further login ends the oldest one. */
const MAX_SESSIONS = 16

const runtimeSchema = z.object({
  port: z.number().int().min(1).max(65_535),
  sessions: z
    .array(z.object({ id: z.string(), resumeSecret: z.string(), until: z.number() }))
    .max(MAX_SESSIONS),
})
type Runtime = z.output<typeof runtimeSchema>

/**
 * The login sessions of browsers. Each session has two secrets:
 *
 * - The token authorizes API requests until this process ends. The browser stores the token, so a program that takes over
 *   the port after the agent has stopped can read the token. By then the token is invalid.
 * - The resume secret logs an open page in again after a restart. The page keeps this secret only in memory and sends only
 *   HMACs made with it. The agent stores the secret in `runtime.json` with mode 0600. That adds no risk, because a user who
 *   can read the file can also use the control socket.
 */
export interface BrowserSessions {
  /** The port from before the agent's restart, which open browser windows still use. 0 if no session is left. */
  readonly port: number
  /** Records the port that windows use from now on. */
  listenAt(port: number): void
  /**
   * Creates a single-use login code that is valid for one minute.
   * @param isExposed whether other local users may see the code; only the agent's user can then redeem it
   */
  invite(isExposed: boolean): string
  /**
   * Exchanges a login code for a token. Returns undefined if the code is unknown, used or expired, or if another local user
   * presents a code that was marked as exposed.
   */
  logIn(code: string, isOfAnotherUser: boolean): string | undefined
  isLoggedIn(token: string): boolean
  /** Returns `<id>.<resume secret>` for a valid token. */
  resumeSecretFor(token: string): string | undefined
  /**
   * Lets a page that was open before the agent's restart log in again. The page and the agent prove to each other that they
   * know the resume secret. Each then computes the login code as HMAC(resume secret, `login <nonce>`). This exchange does not
   * transmit the code, so a program that relays the messages gains nothing.
   * @param proof HMAC(resume secret, `page <nonce>`)
   * @param port the agent's current port
   * @returns HMAC(resume secret, `agent <nonce> <port>`), or undefined if the session is unknown or expired, or the proof is
   * wrong
   */
  resume(request: Readonly<Record<'id' | 'nonce' | 'proof', string>>, port: number): string | undefined
}

export function createBrowserSessions(
  { clock, random }: Pick<SystemPorts, 'clock' | 'random'>,
  file: string,
): BrowserSessions {
  const codes = new Map<string, { until: number; isExposed: boolean; session: string | undefined }>()
  // A missing or corrupt file logs every window out.
  let runtime: Runtime = readJsonFile(file, runtimeSchema) ?? { port: 0, sessions: [] }
  const live = (): Runtime['sessions'] => runtime.sessions.filter(({ until }) => until > clock.now())
  const save = (next: Runtime): void => {
    runtime = next
    write(file, next)
  }
  const secret = (): string => toHex(random.bytes(32))
  /** The key from which session tokens are derived. It is not stored, so tokens expire when the process exits. */
  const tokenKey = secret()
  const tokenOf = (id: string): string => `${id}.${hmac(tokenKey, id)}`
  const addCode = (code: string, isExposed: boolean, session?: string): void => {
    for (const [old, { until }] of codes) if (until <= clock.now()) codes.delete(old)
    codes.set(code, { until: clock.now() + CODE_LIFETIME, isExposed, session })
  }
  const begin = (): string => {
    const id = secret().slice(0, 16)
    const session = { id, resumeSecret: secret(), until: clock.now() + SESSION_LIFETIME }
    save({ ...runtime, sessions: [session, ...live()].slice(0, MAX_SESSIONS) })
    return id
  }
  const sessionOf = (token: string): Runtime['sessions'][number] | undefined =>
    live().find(({ id }) => constantTimeEqual(token, tokenOf(id)))

  return {
    get port() {
      return live().length === 0 ? 0 : runtime.port
    },
    listenAt: (port) => save({ port, sessions: live() }),
    invite(isExposed) {
      const code = secret()
      addCode(code, isExposed)
      return code
    },
    logIn(code, isOfAnotherUser) {
      const known = codes.get(code)
      // Another user's attempt does not use up the code.
      if (known === undefined || (known.isExposed && isOfAnotherUser)) return undefined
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
      if (session === undefined || !constantTimeEqual(proof, hmac(session.resumeSecret, `page ${nonce}`)))
        return undefined
      addCode(hmac(session.resumeSecret, `login ${nonce}`), false, id)
      return hmac(session.resumeSecret, `agent ${nonce} ${port}`)
    },
  }
}

function constantTimeEqual(given: string, secret: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(secret)]
  return a.length === b.length && timingSafeEqual(a, b)
}

function hmac(secret: string, text: string): string {
  return createHmac('sha256', secret).update(text).digest('hex')
}

function write(file: string, runtime: Runtime): void {
  const next = `${file}.next`
  rmSync(next, { force: true })
  writeFileSync(next, JSON.stringify(runtime), { mode: 0o600, flag: 'wx' })
  chmodSync(next, 0o600)
  renameWithRetrySync(next, file)
}
