import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { AskeeError, type Clock, type Timers, toFileError, utf8 } from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import type { TlsCertificate } from '@askee/network'
import { writeDurably } from '@askee/store'

/** Let's Encrypt allows five failed validations per hour. */
const RETRY_DELAYS_MS = [MINUTE, 4 * MINUTE, 16 * MINUTE]

interface CertificateComponents {
  readonly clock: Clock
  readonly timers: Timers
  /** Ends the loop, which then rejects with the signal's reason. */
  readonly signal: AbortSignal
  readonly onCertificate: (certificate: TlsCertificate) => void
  /** The previous certificate stays in use, and the operation is retried. */
  readonly onError: (error: Error) => void
}

/** @throws AskeeError `file/*`; `server/certificate` unless the files hold a certificate for `domain` and its key */
export function readCertificate(domain: string, certFile: string, keyFile: string): TlsCertificate {
  const invalid = (text: string): AskeeError => new AskeeError('server/certificate', text)
  try {
    const [cert, key] = [readFileSync(certFile, 'utf8'), readFileSync(keyFile, 'utf8')]
    const parsed = new X509Certificate(cert)
    if (!parsed.checkPrivateKey(createPrivateKey(key)))
      throw invalid(`${keyFile} is not the key of ${certFile}`)
    if (parsed.checkHost(domain) !== undefined) return { cert, key }
    throw invalid(`${certFile} is for ${parsed.subjectAltName ?? parsed.subject}, not for ${domain}`)
  } catch (error) {
    if (error instanceof AskeeError) throw error
    throw (
      toFileError(error) ??
      invalid(`${certFile} and ${keyFile} are not a certificate and its unencrypted key in PEM format`)
    )
  }
}

/** Reads the certificate every minute, because another program renews its files. */
export async function reloadCertificate(
  { timers, signal, onCertificate, onError }: CertificateComponents,
  read: () => TlsCertificate,
): Promise<never> {
  for (;;) {
    try {
      onCertificate(read())
    } catch (error) {
      onError(error as Error)
    }
    await timers.sleep(MINUTE, signal)
  }
}

/**
 * Uses the stored certificate, and orders a new one when two thirds of its lifetime have passed.
 * @param file holds the key and the chain together, so that they are replaced atomically
 */
export async function renewCertificate(
  { clock, timers, signal, onCertificate, onError }: CertificateComponents,
  domain: string,
  file: string,
  order: () => Promise<TlsCertificate>,
): Promise<never> {
  let dueAt = 0
  let failures = 0
  const use = (certificate: TlsCertificate): void => {
    const { validFromDate, validToDate } = new X509Certificate(certificate.cert)
    onCertificate(certificate)
    dueAt = (validFromDate.getTime() + 2 * validToDate.getTime()) / 3
  }
  try {
    use(readCertificate(domain, file, file))
  } catch {
    // A missing or damaged file is replaced.
  }
  for (;;) {
    while (clock.now() < dueAt) await timers.sleep(Math.min(HOUR, dueAt - clock.now()), signal)
    const retryDelay = RETRY_DELAYS_MS[failures] ?? HOUR
    try {
      const certificate = await order()
      // Used before it is stored, so that a full disk neither stops the site nor causes more orders.
      use(certificate)
      writeDurably(file, utf8(`${certificate.cert}\n${certificate.key}`))
      if (dueAt <= clock.now())
        throw new Error("the new certificate is already due for renewal: check this machine's clock")
      failures = 0
    } catch (error) {
      signal.throwIfAborted()
      failures++
      dueAt = Math.max(dueAt, clock.now() + retryDelay)
      onError(error as Error)
    }
  }
}
