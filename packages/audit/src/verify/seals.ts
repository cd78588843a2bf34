import { bytesEqual, errorText, type Timestamp } from '@askee/core'
import { type LogSeal, verifyLogSeal } from '../own/seals.ts'
import { SIGNATURE_CHECK_WORK_UNITS } from '../yielder.ts'
import type { VerificationState } from './findings.ts'

/** The initial part of the audit log that is proven unchanged by the audit keys' signatures (seals). */
export interface SealedLogPrefix {
  readonly size: number
  /** The time of the last seal in the chain, or null if there is none. */
  readonly at: Timestamp | null
  /** The next audit key's ID, from the last seal. If the node uses another key, this key was revoked or the log rewritten. */
  readonly next: string
}

interface Row {
  readonly size: number
  readonly statement: Uint8Array
}

/** Compares the audit keys' seals with the Merkle roots that verification recomputes entry by entry. */
export function createSealVerifier({ database, origin, tree, findings }: VerificationState) {
  const select = database.prepare('SELECT size, statement FROM audit_seals ORDER BY size DESC, number DESC')
  /** Seals not yet checked, newest first. There is one per day. */
  const waiting = select.all() as Row[]
  /** The seals that have matched the log so far, oldest first. */
  const good: LogSeal[] = []

  function compare({ size, statement }: Row): void {
    const trusted = good.at(-1)?.size ?? 0
    const refuse = (text: string) => findings.over('audit/seal', trusted, Math.max(trusted, size - 1), text)
    let seal: LogSeal
    try {
      seal = verifyLogSeal(Uint8Array.from(statement))
    } catch (error) {
      refuse(errorText(error))
      return
    }
    if (seal.node !== origin || seal.size !== size) {
      refuse(`it seals a different log, or a size other than ${size}`)
    } else if (!bytesEqual(seal.root, tree.root())) {
      const when = new Date(seal.at).toISOString()
      refuse(`the entries after ${trusted} are not those that were sealed on ${when}`)
    } else good.push(seal)
  }

  return {
    good,
    /** Compares the tree's root with every seal of the same log size. Returns the work done, in `EventLoopYielder` units. */
    check(): number {
      const before = waiting.length
      while (waiting.at(-1)?.size === tree.size) compare(waiting.pop() as Row)
      return (before - waiting.length) * SIGNATURE_CHECK_WORK_UNITS
    },
    /** Reports seals that cover more entries than the log has. Call it after the last entry has been verified. */
    end(): void {
      const [last] = waiting
      if (last !== undefined) findings.cutOff(`${last.size} entries were sealed`, last.size, tree.size)
    },
    /** Follows the chain of seals from the audit key with ID `key`. Reports a finding if no seal mentions that key. */
    since(key: string): SealedLogPrefix {
      const first = good.findIndex((seal) => seal.key === key)
      if (first < 0) {
        const text = `the log has no seal of the key ${key}: the key was noted wrongly or never belonged to this computer, or the log was rewritten`
        if (!good.some(({ next }) => next === key)) findings.over('audit/unknown-key', 0, 0, text)
        return { size: 0, at: null, next: key }
      }
      let last = good[first] as LogSeal
      // After a crash between sealing and storing the next key, the same key seals again and names another successor.
      for (const seal of good.slice(first + 1)) if ([last.next, last.key].includes(seal.key)) last = seal
      return { size: last.size, at: last.at, next: last.next }
    },
  }
}
