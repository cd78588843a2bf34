import { noticePeriodOf, type Validity } from '@askee/client/renewal'
import type { NodeContext } from '@askee/data-directory'
import { MAX_SIGNAL_AGE_MS } from '@askee/discovery'
import { z } from 'zod'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

const MAX_CODES = 64
const codesSchema = z.array(z.object({ domain: z.string().nullable(), since: z.number(), until: z.number() }))

/** When this computer signed the codes that its owner may have published: domain announcements, and the inbox's code. */
export interface SignedCodes {
  /** `domain` is null for the inbox's code. */
  list(): readonly (Validity & { readonly domain: string | null })[]
  /** It is unknown which code was published, so the oldest counts until its expiry is announced. */
  record(domain: string | null): void
}

export function openSignedCodes(context: NodeContext): SignedCodes {
  const file = openDisposableStateFile(context, 'signed-codes', codesSchema)
  let codes = file.read() ?? []
  return {
    list: () => codes,
    record(domain) {
      const now = context.clock.now()
      const known = codes.find((one) => one.domain === domain)
      if (known !== undefined && now < known.until - noticePeriodOf(known)) return
      const others = codes.filter((one) => one !== known)
      codes = [...others, { domain, since: now, until: now + MAX_SIGNAL_AGE_MS }].slice(-MAX_CODES)
      file.write(codes)
    },
  }
}
