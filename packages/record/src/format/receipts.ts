import {
  MAX_RECEIPTS_BYTES,
  type Receipt,
  type ReceiptBatch,
  verifyReceipts,
} from '@askee/compute-protocol/documents'
import { AskeeError, type NodeId } from '@askee/core'
import { readDocumentSigner } from '@askee/keys'
import { HashTable } from '../hash-table.ts'

/** @throws AskeeError `codec/*`, `signature/*` */
export function readReceipts(document: Uint8Array): ReceiptBatch {
  const signer = readDocumentSigner(document.subarray(0, 2 * MAX_RECEIPTS_BYTES))
  const { value } = verifyReceipts(document, signer)
  if (value.node !== signer) throw new AskeeError('signature/signer', 'the receipts name another node')
  return value
}

/** What a receipt and a task must agree on. */
export function claimOf({
  input,
  output,
  trap,
  fuel,
}: Pick<Receipt, 'trap'> & Record<'input' | 'output' | 'fuel', unknown>): string {
  return [input, output, trap, fuel].join('/')
}

/** Counts the volunteers of each task of a campaign. A volunteer may have computed a task twice. */
export class VolunteerTally {
  readonly #counts: Uint16Array
  readonly #pairs = new HashTable()

  constructor(tasks: number) {
    this.#counts = new Uint16Array(tasks)
  }

  add(task: number, node: NodeId): void {
    if (this.#pairs.add(`${task}/${node}`) === 0) this.#counts[task] = this.of(task) + 1
  }

  of(task: number): number {
    return this.#counts[task] ?? 0
  }
}
