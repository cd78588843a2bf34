import { AskeeError, parse, utf8 } from '@askee/core'
import { z } from 'zod'
import { FACTORS_PROOF_FEATURE } from './key.ts'
import { type ProofClaim, parseCompositeNumber } from './statement.ts'

/** Maximum length of an encoded proof. An o1js proof has about 25,000 characters. */
const MAX_PROOF_CHARACTERS = 60_000
/** Maximum size of a task output that contains a proof. */
export const MAX_PROOF_DOCUMENT_BYTES = 65_536

const documentSchema = z.strictObject({
  statement: z.string().max(64),
  number: z.string().max(40),
  campaign: z.string().max(64),
  task: z.number().int().nonnegative(),
  node: z.string().max(128),
  deadline: z.number().int().nonnegative(),
  proof: z
    .string()
    .max(MAX_PROOF_CHARACTERS)
    .regex(/^[A-Za-z0-9+/=_-]+$/),
})

/** Encodes a proof and its claim as readable JSON, to be a task's output. */
export function encodeProof(claim: ProofClaim, proof: string): Uint8Array {
  const { campaign, task, input, node, deadline } = claim
  const number = String(parseCompositeNumber(input))
  const document = { statement: FACTORS_PROOF_FEATURE, number, campaign, task, node, deadline, proof }
  return utf8(`${JSON.stringify(document, null, 2)}\n`)
}

/**
 * Returns the claim in a proof document, which names the task and the node. Meant for a verifier that has only the document.
 * @throws AskeeError `proofs/refused` if `answer` is not a proof document
 */
export function readProofClaim(answer: Uint8Array): ProofClaim {
  const { number, campaign, task, node, deadline } = documentOf(answer)
  return { campaign, task, input: utf8(number), node, deadline }
}

/**
 * Checks that a document is for this claim and returns its proof, still unverified.
 * @throws AskeeError `proofs/refused` with the reason
 */
export function decodeProof(claim: ProofClaim, answer: Uint8Array): string {
  const { campaign, task, input, node, deadline } = claim
  if (answer.byteLength === 0)
    refuse('the module found no factor greater than 1 and smaller than the number: check the module')
  const found = documentOf(answer)
  if (found.statement !== FACTORS_PROOF_FEATURE)
    refuse(`it proves ${found.statement}, expected ${FACTORS_PROOF_FEATURE}: one side has another version`)
  if (found.node !== node) refuse(`it is the proof of another worker: ${found.node}`)
  const isOfTask = found.campaign === campaign && found.task === task && found.deadline === deadline
  if (!isOfTask || found.number !== String(parseCompositeNumber(input)))
    refuse('it is the proof of another task')
  return found.proof
}

function documentOf(answer: Uint8Array): z.output<typeof documentSchema> {
  if (answer.byteLength > MAX_PROOF_DOCUMENT_BYTES)
    refuse(`expected at most ${MAX_PROOF_DOCUMENT_BYTES} bytes`)
  try {
    return parse(JSON.parse(Buffer.from(answer).toString()), documentSchema)
  } catch {
    return refuse('it is not a proof of an answer')
  }
}

function refuse(why: string): never {
  throw new AskeeError('proofs/refused', why)
}
