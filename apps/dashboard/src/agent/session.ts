import { AskeeError, toHex, utf8 } from '@askee/core'

/**
 * The key under which the browser stores this tab's login token. The token survives reloads and is valid until the agent
 * exits. Nothing that outlives the agent is stored: a program that later takes over the agent's port could read it.
 */
const KEY = 'askee.session'
const UNAUTHORIZED = 401

/** The credential with which this page logs in again after an agent restart. It is held only in memory. */
export interface ReloginCredential {
  readonly id: string
  readonly secret: string
}

export function readSessionToken(): string | null {
  return sessionStorage.getItem(KEY)
}

export function forgetSessionToken(): void {
  sessionStorage.removeItem(KEY)
}

/**
 * Removes a login code (`#login=CODE`, optionally with `&to=SCREEN`) from the URL, so that it does not stay in the browser history.
 * @returns the code, if there was one
 */
export function takeLoginCodeFromUrl(): string | undefined {
  const asked = new URLSearchParams(location.hash.slice(1))
  const code = asked.get('login')
  if (code === null) return undefined
  location.replace(`#${asked.get('to') ?? 'now'}`)
  return code
}

/** Exchanges a login code for this tab's login token, and stores the token. */
export async function logIn(code: string): Promise<void> {
  const token = await post('/login', code)
  if (token !== null) sessionStorage.setItem(KEY, token)
}

/** Fetches the credential for logging in again after an agent restart. Returns null if the login token is no longer valid. */
export async function fetchReloginCredential(token: string): Promise<ReloginCredential | null> {
  const [id, secret] = (await post('/resume-secret', token))?.split('.') ?? []
  return id === undefined || secret === undefined ? null : { id, secret }
}

/**
 * Logs in to this page's agent again, using challenge and response. If another program has taken over the port, that program
 * learns no secret and cannot pose as the agent.
 * @returns a login URL; null if the agent no longer knows this page
 * @throws AskeeError `client/unreachable`, or `client/other` if another program answers
 */
export async function resumeSession({ id, secret }: ReloginCredential): Promise<URL | null> {
  const nonce = toHex(crypto.getRandomValues(new Uint8Array(16)))
  const answer = await post('/resume', `${id} ${nonce} ${await hmac(secret, `page ${nonce}`)}`)
  if (answer === null) return null
  const [port = '', proof] = answer.split(' ')
  if (proof !== (await hmac(secret, `agent ${nonce} ${port}`))) throw otherProgram()
  return new URL(`http://127.0.0.1:${port}/#login=${await hmac(secret, `login ${nonce}`)}`)
}

async function hmac(secret: string, text: string): Promise<string> {
  const algorithm = { name: 'HMAC', hash: 'SHA-256' }
  const key = await crypto.subtle.importKey('raw', new Uint8Array(utf8(secret)), algorithm, false, ['sign'])
  return toHex(new Uint8Array(await crypto.subtle.sign('HMAC', key, new Uint8Array(utf8(text)))))
}

/** Sends a login request, and returns the response body or null if the login is refused. */
async function post(path: string, body: string): Promise<string | null> {
  const response = await fetch(path, { method: 'POST', body }).catch((cause: unknown) => {
    throw new AskeeError('client/unreachable', 'the agent does not answer', {}, { cause })
  })
  if (response.status === UNAUTHORIZED) return null
  if (!response.ok) throw otherProgram()
  return await response.text()
}

function otherProgram(): AskeeError {
  return new AskeeError('client/other', 'another program answers at the address of the agent')
}
