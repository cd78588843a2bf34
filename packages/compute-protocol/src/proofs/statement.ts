import { checkPrimeSync } from 'node:crypto'
import { AskeeError, domainHash, utf8 } from '@askee/core'

/** Maximum size of the number to factor. */
const MAX_BITS = 120n
/** Maximum input size: the decimal digits of the largest number, plus a line ending. */
const MAX_INPUT_BYTES = 39

/** What a proof is bound to, so that it cannot be reused by another node or for another task. */
export interface ProofClaim {
  readonly campaign: string
  /** Index of the task. */
  readonly task: number
  /** The task's input: the number, in decimal digits. */
  readonly input: Uint8Array
  /** The node that computed the task. */
  readonly node: string
  /** The campaign's deadline, in Unix milliseconds. */
  readonly deadline: number
}

/**
 * Parses the number in a task's input.
 * @throws AskeeError `proofs/number` if it is malformed, too large or not composite
 */
export function parseCompositeNumber(input: Uint8Array): bigint {
  const invalid = (why: string) => new AskeeError('proofs/number', why)
  const digits = digitsOf(input)
  if (digits === null) throw invalid('expected a whole number in decimal digits, and nothing else')
  const number = BigInt(digits)
  if (number >= 1n << MAX_BITS)
    throw invalid(`expected a number of at most ${MAX_BITS} bits, received ${digits}`)
  if (number >= 4n && !checkPrimeSync(number)) return number
  throw invalid(
    `${digits} is not a product of two numbers greater than 1, so it has no factors to prove. Leave it out`,
  )
}

/**
 * Parses `answer` as a decimal factor of `number`, and returns that factor and its cofactor, the smaller first. Returns null if
 * `answer` is not a factor, or is 1 or `number` itself.
 */
export function parseFactors(number: bigint, answer: Uint8Array): readonly [bigint, bigint] | null {
  const factor = BigInt(digitsOf(answer) ?? 0)
  if (factor <= 1n || factor >= number || number % factor !== 0n) return null
  const other = number / factor
  return factor < other ? [factor, other] : [other, factor]
}

/** Hashes the claim's fields other than the input to 248 bits, which fit in a field element of the proof system. */
export function hashClaimWithoutInput({ campaign, task, node, deadline }: Omit<ProofClaim, 'input'>): bigint {
  const digest = domainHash('askee/proof/1', utf8([campaign, task, node, deadline].join('/')))
  return BigInt(`0x${digest.slice(0, 62)}`)
}

/** Returns the digits of a decimal number without leading zeros and with an optional line ending, or null for other bytes. */
function digitsOf(bytes: Uint8Array): string | null {
  if (bytes.byteLength > MAX_INPUT_BYTES) return null
  return /^(0|[1-9]\d*)\r?\n?$/.exec(Buffer.from(bytes).toString('latin1'))?.[1] ?? null
}
