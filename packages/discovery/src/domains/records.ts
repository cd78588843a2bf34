import { Resolver } from 'node:dns/promises'
import { domainError } from './errors.ts'

const TRY_MS = 3000
const TRIES = 2
/** Maximum length of one TXT record, enough for a short link and four addresses. */
const MAX_RECORD_LENGTH = 2048
const MAX_RECORDS = 32

/**
 * Returns the TXT records at `_askee.<domain>`, or none if the name does not exist.
 * @throws AskeeError `domain/too-slow`, `domain/too-large`, `domain/unreachable`
 */
export async function lookUpTxtRecords(domain: string, signal: AbortSignal): Promise<string[]> {
  const resolver = new Resolver({ timeout: TRY_MS, tries: TRIES })
  const cancel = (): void => resolver.cancel()
  signal.addEventListener('abort', cancel)
  try {
    const texts = (await resolver.resolveTxt(`_askee.${domain}`)).map((parts) => parts.join(''))
    if (texts.length > MAX_RECORDS || texts.some((text) => text.length > MAX_RECORD_LENGTH)) {
      throw domainError(
        'domain/too-large',
        `The DNS records of ${domain} are too large: at most ${MAX_RECORDS} of ${MAX_RECORD_LENGTH} characters are read.`,
      )
    }
    return texts
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOTFOUND' || code === 'ENODATA') return []
    if (code?.startsWith('domain/')) throw error
    if (code === 'ETIMEOUT' || code === 'ECANCELLED') {
      const text = `The DNS server does not answer for ${domain}. Try again later.`
      throw domainError('domain/too-slow', text, error)
    }
    const text = `The DNS server gives no answer about ${domain} (${code}). Try again later.`
    throw domainError('domain/unreachable', text, error)
  } finally {
    signal.removeEventListener('abort', cancel)
  }
}
