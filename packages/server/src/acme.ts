import { existsSync, readFileSync } from 'node:fs'
import { Agent } from 'node:https'
import type { Duplex } from 'node:stream'
import { systemTimers } from '@askee/core'
import { connectTls, proxyFromEnvironment, type TlsCertificate } from '@askee/network'
import { writeDurably } from '@askee/store'

const REQUEST_TIMEOUT_MS = 30_000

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

async function loadLibrary(): Promise<typeof import('acme-client')> {
  // The X.509 library fails to load without it.
  await import('reflect-metadata')
  const { default: acme } = await import('acme-client')
  // The caller retries. The library's own retries sleep for as long as a rate limit lasts, and turn network errors into a TypeError.
  acme.axios.interceptors.request.clear()
  acme.axios.interceptors.response.clear()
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
