import { X509Certificate } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { Agent } from 'node:https'
import type { Duplex } from 'node:stream'
import { AskeeError, systemClock, systemTimers, type Timestamp } from '@askee/core'
import { connectTls, proxyFromEnvironment, type TlsCertificate } from '@askee/network'
import { writeDurably } from '@askee/store'

const REQUEST_TIMEOUT_MS = 30_000
/** Matches the DER of the extension "authority key identifier" in hexadecimal: the identifier's length, and all that follows. */
const AUTHORITY_KEY = /0603551d2304..30..80(..)(.*)/

export interface CertificateOrder {
  readonly domain: string
  /** The URL of the certificate authority's ACME directory. The user must have agreed to its terms. */
  readonly directoryUrl: string
  readonly email: string | undefined
  /** Created on first use. */
  readonly accountKeyFile: string
  /** Sets or clears the certificate that port 443 presents to the certificate authority. */
  readonly setChallenge: (certificate: TlsCertificate | undefined) => void
}

/** Orders a certificate for a new key. The TLS-ALPN-01 challenge (RFC 8737) needs no port besides 443. */
export async function orderCertificate(order: CertificateOrder): Promise<TlsCertificate> {
  const { domain, directoryUrl, email, accountKeyFile, setChallenge } = order
  const { Client, crypto } = await loadLibrary()
  const hasKey = existsSync(accountKeyFile)
  if (!hasKey) writeDurably(accountKeyFile, await crypto.createPrivateEcdsaKey())
  const client = new Client({ directoryUrl, accountKey: readFileSync(accountKeyFile), backoffMin: 1000 })
  // For an existing account `auto` would send an empty update, which some authorities refuse. If none is found, it creates one.
  const contact = email === undefined ? {} : { contact: [`mailto:${email}`] }
  if (hasKey) await client.createAccount({ onlyReturnExisting: true, ...contact }).catch(() => undefined)
  const [key, csr] = await crypto.createCsr({ altNames: [domain] }, await crypto.createPrivateEcdsaKey())
  const cert = await client.auto({
    csr,
    ...(email === undefined ? {} : { email }),
    termsOfServiceAgreed: true,
    challengePriority: ['tls-alpn-01'],
    // A server behind NAT often cannot connect to its own public address.
    skipChallengeVerification: true,
    async challengeCreateFn(authorization, _challenge, keyAuthorization) {
      const [, answer] = await crypto.createAlpnCertificate(authorization, keyAuthorization, key)
      setChallenge({ cert: answer.toString(), key: key.toString() })
    },
    challengeRemoveFn: async () => setChallenge(undefined),
  })
  return { cert, key: key.toString() }
}

/** Returns when the authority wants a certificate renewed (RFC 9773), if it says so. That is at once after a revocation. */
export async function fetchRenewalTime(
  directoryUrl: string,
  { cert }: TlsCertificate,
): Promise<Timestamp | undefined> {
  const { axios } = await loadLibrary()
  const { raw, serialNumber } = new X509Certificate(cert)
  const [, length = '', rest] = AUTHORITY_KEY.exec(raw.toString('hex')) ?? []
  const url: unknown = (await axios.get(directoryUrl)).data?.renewalInfo
  if (typeof url !== 'string' || rest === undefined) return undefined
  // DER puts a zero before an integer whose highest bit is set.
  const parts = [rest.slice(0, 2 * Number.parseInt(length, 16)), serialNumber.replace(/^(?=[89A-F])/, '00')]
  const id = parts.map((hex) => Buffer.from(hex, 'hex').toString('base64url')).join('.')
  return Date.parse((await axios.get(`${url}/${id}`)).data?.suggestedWindow?.start) || undefined
}

async function loadLibrary(): Promise<typeof import('acme-client')> {
  // The X.509 library fails to load without it.
  await import('reflect-metadata')
  const { default: acme } = await import('acme-client')
  // The caller retries. The library's own retries sleep for as long as a rate limit lasts, and turn network errors into a TypeError.
  acme.axios.interceptors.request.clear()
  acme.axios.interceptors.response.clear()
  acme.axios.interceptors.response.use((response) => {
    const { status, headers, data } = response
    if (status !== 429 && status !== 503) return response
    const after = String(headers['retry-after'])
    const retryAfterMs =
      (/^\d+$/.test(after) ? 1000 * Number(after) : Date.parse(after) - systemClock.now()) || 0
    const reason = String(data?.detail ?? `HTTP ${status}`).slice(0, 1000)
    throw new AskeeError('server/certificate', `the certificate authority asks to wait: ${reason}`, {
      retryAfterMs,
    })
  })
  Object.assign(acme.axios.defaults, {
    proxy: false,
    timeout: REQUEST_TIMEOUT_MS,
    httpsAgent: createHttpsAgent(),
  })
  return acme
}

/** Connects with the same proxy and certificate authorities as the rest of Askee. */
function createHttpsAgent(): Agent {
  const agent = new Agent()
  agent.createConnection = ({ host, port }, callback) => {
    const done = callback as (error: Error | null, socket?: Duplex) => void
    const timeout = new AbortController()
    const cancel = systemTimers.after(REQUEST_TIMEOUT_MS, () => timeout.abort())
    const target = { host: String(host), port: Number(port), allowPrivate: true }
    connectTls({ ...target, proxy: proxyFromEnvironment(), signal: timeout.signal })
      .finally(cancel)
      .then((socket) => done(null, socket), done)
    return undefined
  }
  return agent
}
