import { checkPrimeSync } from 'node:crypto'
import { AskeeError, domainHash, utf8 } from '@askee/core'

/** Numbers have at most so many bits. */
const MOST_BITS = 120n
/** Digits of the largest one, and a line's end. */
const MOST_BYTES = 39

/** What a proof is about and whom it serves: nobody else can hand it in, nor for another task. */
export interface Claim {
  readonly campaign: string
  /** Index of the task. */
  readonly task: number
  /** Of the task: the number, in decimal digits. */
  readonly input: Uint8Array
  /** Who computed it. */
  readonly node: string
  /** Of the campaign: milliseconds since 1970. */
  readonly deadline: number
}

/**
 * The number that a task's input names.
 * @throws AskeeError `proofs/number` when it has no two factors that could be shown, saying why
 */
export function numberOf(input: Uint8Array): bigint {
  const refuse = (why: string): never => {
    throw new AskeeError('proofs/number', why)
  }
  const digits = digitsOf(input)
  if (digits === null) return refuse('expected a whole number in decimal digits, and nothing else')
  const number = BigInt(digits)
  if (number >= 1n << MOST_BITS)
    return refuse(`expected a number of at most ${MOST_BITS} bits, received ${digits}`)
  if (number < 4n || checkPrimeSync(number)) {
    return refuse(
      `${digits} is not a product of two numbers greater than 1, so it has no factors to prove. Leave it out`,
    )
  }
  return number
}

/** Both factors, the smaller one first, or null when the answer is no factor between 1 and the number, in decimal digits. */
export function factorsOf(number: bigint, answer: Uint8Array): readonly [bigint, bigint] | null {
  const factor = BigInt(digitsOf(answer) ?? 0)
  if (factor <= 1n || factor >= number || number % factor !== 0n) return null
  const other = number / factor
  return factor < other ? [factor, other] : [other, factor]
}

/** What a proof is bound to beside the claim's number, as a number that every field of the proof's curves holds. */
export function bindingOf({ campaign, task, node, deadline }: Omit<Claim, 'input'>): bigint {
  const digest = domainHash('askee/proof/1', utf8([campaign, task, node, deadline].join('/')))
  return BigInt(`0x${digest.slice(0, 62)}`)
}

/** A number is written in one way only; a line's end may follow. */
function digitsOf(bytes: Uint8Array): string | null {
  if (bytes.byteLength > MOST_BYTES) return null
  return /^(0|[1-9]\d*)\r?\n?$/.exec(Buffer.from(bytes).toString('latin1'))?.[1] ?? null
}
