import { noticePeriodOf } from '@askee/client/renewal'
import type { Milliseconds } from '@askee/core'
import type { NodeContext } from '@askee/data-directory'
import { MAX_SIGNAL_AGE_MS } from '@askee/discovery'
import { z } from 'zod'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

const MAX_CODES_PER_KIND = 64
const codeSchema = z.object({
  kind: z.enum(['announcement', 'inbox-code', 'invitation-file', 'certificate']),
  /** The domain, nothing, the purpose or the capabilities, in the order of the kinds. */
  subject: z.string(),
  since: z.number(),
  until: z.number(),
})
export type SignedCode = z.output<typeof codeSchema>

/** The validity of what this computer has signed for its owner to pass on, and does not store otherwise. */
export interface SignedCodes {
  list(kind: SignedCode['kind']): SignedCode[]
  /** It is unknown which code was published, so the oldest counts until its expiry is announced. */
  recordPublished(kind: 'announcement' | 'inbox-code', subject: string): void
  /** Of the files with the same subject, the one that lasts longest counts. */
  recordFile(kind: 'invitation-file' | 'certificate', subject: string, lifetime: Milliseconds): void
}

export function openSignedCodes(context: NodeContext): SignedCodes {
  const file = openDisposableStateFile(context, 'signed-codes', z.array(codeSchema))
  let codes = file.read() ?? []
  const list: SignedCodes['list'] = (kind) => codes.filter((one) => one.kind === kind)

  function record(code: SignedCode, isKept: (known: SignedCode) => boolean): void {
    const sameKind = list(code.kind)
    const known = sameKind.find(({ subject }) => subject === code.subject)
    if (known !== undefined && isKept(known)) return
    codes = [
      ...codes.filter(({ kind }) => kind !== code.kind),
      ...[...sameKind.filter((one) => one !== known), code].slice(-MAX_CODES_PER_KIND),
    ]
    file.write(codes)
  }

  return {
    list,
    recordPublished(kind, subject) {
      const since = context.clock.now()
      const code = { kind, subject, since, until: since + MAX_SIGNAL_AGE_MS }
      record(code, (known) => since < known.until - noticePeriodOf(known))
    },
    recordFile(kind, subject, lifetime) {
      const since = context.clock.now()
      const until = since + lifetime
      record({ kind, subject, since, until }, (known) => known.until >= until)
    },
  }
}
