import { bytesEqual, errorText } from '@askee/core'
import { type SignedCheckpoint, verifyAuditCheckpoint } from '../checkpoint.ts'
import type { CheckpointRow } from '../own/checkpoint-table.ts'
import { SIGNATURE_CHECK_WORK_UNITS } from '../yielder.ts'
import { MAX_FINDINGS, type VerificationState } from './findings.ts'

/** Maximum number of checkpoints read per query. It is enough for all checkpoints that fall within one page of log entries. */
const MAX_AT_ONCE = 256

/** Compares local and witnessed checkpoints with the Merkle roots that verification recomputes entry by entry. */
export function createCheckpointVerifier(state: VerificationState, witnessed: readonly string[]) {
  const { database, origin, tree, findings } = state
  const select = database.prepare(
    `SELECT size, note FROM audit_checkpoints WHERE size > ? AND size <= ? ORDER BY size LIMIT ${MAX_AT_ONCE}`,
  )
  let loaded = -1
  let checked = 0
  /** The number of entries in the newest checkpoint that has matched the log so far. */
  let trusted = 0
  /** This node's stored checkpoints that are not yet checked, largest log size first. `known` holds those from witnesses. */
  let own: CheckpointRow[] = []
  const known = witnessed.flatMap((note) => open(note, 0)).sort((a, b) => b.size - a.size)

  function refuse(at: number, text: string): void {
    findings.over('audit/checkpoint', trusted, Math.max(trusted, at - 1), text)
  }

  function open(note: string, at: number): SignedCheckpoint[] {
    try {
      const checkpoint = verifyAuditCheckpoint(note)
      const { size, origin: signer } = checkpoint
      if (signer === origin) return [checkpoint]
      refuse(at, `a checkpoint of ${size} entries is signed by ${signer}, but this is another computer's log`)
    } catch (error) {
      refuse(at, errorText(error))
    }
    return []
  }

  function compare({ size, root }: SignedCheckpoint): void {
    if (bytesEqual(tree.root(), root)) trusted = size
    else {
      const text = `the entries after ${trusted} do not match the checkpoint signed at ${size}`
      findings.over('audit/root-changed', trusted, size - 1, text)
    }
  }

  return {
    checked: (): number => checked,
    /** Loads the next stored checkpoints, up to those of `size` entries. Call it again before verifying later entries. */
    load(size: number): void {
      own = (select.all(loaded, size) as CheckpointRow[]).reverse()
      loaded = size
    },
    /** Compares the tree's root with every checkpoint of the same size. Returns the work done, in `EventLoopYielder` units. */
    check(): number {
      let units = 0
      while (own.at(-1)?.size === tree.size) {
        const { note, size } = own.pop() as CheckpointRow
        checked++
        for (const checkpoint of open(note, size)) {
          units += SIGNATURE_CHECK_WORK_UNITS * (1 + checkpoint.cosignatures.length)
          if (checkpoint.size === size) compare(checkpoint)
          else refuse(size, `a checkpoint of ${checkpoint.size} entries is stored under size ${size}`)
        }
      }
      while (known.at(-1)?.size === tree.size) compare(known.pop() as SignedCheckpoint)
      return units
    },
    /** Reports checkpoints that state more entries than the log has. Call it after the last entry has been verified. */
    end(): void {
      const rest = select.all(tree.size, Number.MAX_SAFE_INTEGER) as CheckpointRow[]
      const beyond = [
        ...rest.flatMap(({ size, note }) => open(note, size)),
        ...known.filter(({ size }) => size > tree.size).reverse(),
      ]
      for (const { size } of beyond.slice(0, MAX_FINDINGS)) {
        findings.cutOff(`a signed checkpoint says ${size} entries`, size, tree.size)
      }
      checked += rest.length
    },
  }
}
