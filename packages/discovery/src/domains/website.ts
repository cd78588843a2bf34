import { type LookupAddress, type LookupAllOptions, lookup } from 'node:dns'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import type { LookupFunction } from 'node:net'
import { connectTls, isPrivateHost, proxyFromEnvironment } from '@askee/network'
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
    const response = await get(domain, signal)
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

async function get(domain: string, signal: AbortSignal): Promise<IncomingMessage> {
  const proxy = proxyFromEnvironment()
  const tunnel = proxy && (await connectTls({ host: domain, port: 443, allowPrivate: false, proxy, signal }))
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>()
  const headers = { accept: 'text/plain', 'user-agent': 'askee' }
  const route =
    tunnel === undefined
      ? { lookup: publicAddresses, agent: false }
      : { createConnection: () => tunnel, defaultPort: 443 }
  const options = { host: domain, path: WELL_KNOWN_PATH, headers, signal, ...route }
  request(options, resolve).once('error', reject).end()
  return promise
}

/** A DNS lookup that returns only public addresses. It runs at connect time, so DNS rebinding cannot bypass it. */
const publicAddresses: LookupFunction = (host, options, done) => {
  const all: LookupAllOptions = { ...options, all: true }
  // The trailing dot disables the resolver's search domains.
  lookup(`${host}.`, all, (error, found: LookupAddress[] = []) => {
    const open = found.filter(({ address }) => !isPrivateHost(address))
    const [first] = open
    if (error !== null) done(error, [])
    else if (first === undefined) {
      const text = `${host} leads into a private network or to this computer (${found.map(({ address }) => address).join(', ')}). Askee connects to websites on the open internet only.`
      done(domainError('domain/private-address', text), [])
    } else if (options.all === true) done(null, open)
    else done(null, first.address, first.family)
  })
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
  if (CERTIFICATE.test(code)) {
    const text = `The website of ${domain} cannot be verified: its certificate is invalid (${code}). Its owner has to fix it.`
    return domainError('domain/certificate', text, error)
  }
  const text = `The website of ${domain} does not answer (${code}). Check the name, or try again later.`
  return domainError('domain/unreachable', text, error)
}
