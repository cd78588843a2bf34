import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { AskeeError, type Clock, type Timers, type Timestamp, toFileError, utf8 } from '@askee/core'
import { decodeText } from '@askee/core/text'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import type { TlsCertificate } from '@askee/network'
import { writeDurably } from '@askee/store'

/** Let's Encrypt allows five failed validations per hour, and pauses a name after 1,152 in a row. */
const RETRY_DELAYS_MS = [MINUTE, 4 * MINUTE, 16 * MINUTE, HOUR, HOUR, 3 * HOUR]
const LONGEST_RETRY_DELAY_MS = 6 * HOUR
const MAX_RETRY_AFTER_MS = 7 * DAY
const ADVICE_INTERVAL_MS = 6 * HOUR
const EXPIRY_NOTICE_MS = 14 * DAY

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
    const [cert, key] = [decodeText(readFileSync(certFile)), decodeText(readFileSync(keyFile))]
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

/** Returns a warning in the last two weeks of a certificate, or in the last sixth of a shorter lifetime. */
export function describeExpiry({ cert }: TlsCertificate, now: Timestamp): string | undefined {
  const { validFromDate, validToDate } = new X509Certificate(cert)
  const end = validToDate.getTime()
  if (end - now > Math.min(EXPIRY_NOTICE_MS, (end - validFromDate.getTime()) / 6)) return undefined
  return `the certificate ${end < now ? 'expired' : 'expires'} on ${validToDate.toUTCString()}`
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
 * @param advise returns the authority's time for the renewal, which counts if it is earlier
 */
export async function renewCertificate(
  { clock, timers, signal, onCertificate, onError }: CertificateComponents,
  domain: string,
  file: string,
  order: () => Promise<TlsCertificate>,
  advise?: (certificate: TlsCertificate) => Promise<Timestamp | undefined>,
): Promise<never> {
  let dueAt = 0
  let failures = 0
  /** The certificate in use, and when to ask for advice on it next. */
  let current: { readonly certificate: TlsCertificate; adviceAt: Timestamp } | undefined
  const use = (certificate: TlsCertificate): void => {
    const { validFromDate, validToDate } = new X509Certificate(certificate.cert)
    onCertificate(certificate)
    current = { certificate, adviceAt: clock.now() + ADVICE_INTERVAL_MS }
    dueAt = (validFromDate.getTime() + 2 * validToDate.getTime()) / 3
  }
  try {
    use(readCertificate(domain, file, file))
  } catch {
    // A missing or damaged file is replaced.
  }
  for (;;) {
    while (clock.now() < dueAt) {
      await timers.sleep(Math.min(HOUR, dueAt - clock.now()), signal)
      if (failures > 0 || current === undefined || clock.now() < current.adviceAt) continue
      current.adviceAt = clock.now() + ADVICE_INTERVAL_MS
      dueAt = Math.min(dueAt, (await advise?.(current.certificate).catch(() => undefined)) ?? dueAt)
    }
    const retryDelay = RETRY_DELAYS_MS[failures] ?? LONGEST_RETRY_DELAY_MS
    try {
      const certificate = await order()
      // Used before it is stored, so that a full disk neither stops the site nor causes more orders.
      use(certificate)
      writeDurably(file, utf8(`${certificate.cert}\n${certificate.key}`))
      if (dueAt <= clock.now())
        throw new Error("the new certificate is already due for renewal: check this computer's clock")
      failures = 0
    } catch (error) {
      signal.throwIfAborted()
      failures++
      const asked = error instanceof AskeeError ? Number(error.details.retryAfterMs ?? 0) : 0
      dueAt = Math.max(dueAt, clock.now() + Math.max(retryDelay, Math.min(asked, MAX_RETRY_AFTER_MS)))
      onError(error as Error)
    }
  }
}
