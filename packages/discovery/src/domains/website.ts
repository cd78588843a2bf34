import type { IncomingMessage } from 'node:http'
import { explainDialFailure, httpGet, SIGN_IN_ADVICE } from '@askee/network'
import { domainError } from './errors.ts'

export const WELL_KNOWN_PATH = '/.well-known/askee-participation'
/** Maximum size of the well-known file, enough for dozens of nodes. */
const MAX_FILE_BYTES = 64 * 1024

/**
 * Fetches a domain's well-known file, or returns an empty string if there is none. It requires a valid certificate,
 * follows no redirects and connects only to public addresses.
 * @throws AskeeError `domain/private-address`, `domain/certificate`, `domain/redirected`, `domain/too-large`,
 * `domain/unreachable`, or the reason of `signal`
 */
export async function fetchWellKnownFile(domain: string, signal: AbortSignal): Promise<string> {
  try {
    const options = { accept: 'text/plain', allowPrivate: false, isAbsoluteName: true, signal }
    const response = await httpGet(new URL(`https://${domain}${WELL_KNOWN_PATH}`), options)
    const { statusCode: status = 0, headers } = response
    if (status === 200) return await textOf(response, domain)
    response.destroy()
    if (status === 404 || status === 410) return ''
    if (status >= 300 && status < 400) {
      throw domainError(
        'domain/redirected',
        `The website of ${domain} redirects to another address (${String(headers.location).slice(0, 200)}). Askee trusts only the domain itself: the file has to be at https://${domain}${WELL_KNOWN_PATH}`,
      )
    }
    const text = `The website of ${domain} answers with error ${status}. Try again later.`
    throw domainError('domain/unreachable', text)
  } catch (error) {
    signal.throwIfAborted()
    throw toDomainError(error, domain)
  }
}

async function textOf(response: IncomingMessage, domain: string): Promise<string> {
  const chunks: Buffer[] = []
  let length = 0
  for await (const chunk of response) {
    length += chunk.length
    // Leaving the loop ends the connection.
    if (length > MAX_FILE_BYTES) {
      throw domainError(
        'domain/too-large',
        `The file at https://${domain}${WELL_KNOWN_PATH} is too large: at most ${MAX_FILE_BYTES / 1024} KiB are read.`,
      )
    }
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString()
}

/** OpenSSL and Node error codes for a certificate that is untrusted, expired or issued for another name. */
const CERTIFICATE = /^(ERR_TLS_CERT|CERT_|DEPTH_ZERO|SELF_SIGNED|UNABLE_TO_(GET|VERIFY))/

function toDomainError(error: unknown, domain: string): Error {
  const { message, code = message } = error as NodeJS.ErrnoException
  if (code.startsWith('domain/')) return error as Error
  if (explainDialFailure(error).cause === 'private-address') {
    const text = `${domain} leads into a private network or to this computer. Askee connects to websites on the open internet only. ${SIGN_IN_ADVICE}`
    return domainError('domain/private-address', text, error)
  }
  if (CERTIFICATE.test(code)) {
    const text = `The website of ${domain} cannot be verified: its certificate is invalid (${code}). ${SIGN_IN_ADVICE} Otherwise check this computer's clock, or tell the website's owner.`
    return domainError('domain/certificate', text, error)
  }
  const text = `The website of ${domain} does not answer (${code}). Check the name and your connection, or try again later.`
  return domainError('domain/unreachable', text, error)
}
