import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { AskeeError, shellQuote, utf8 } from '@askee/core'
import { MIB } from '@askee/core/units'
import {
  type BuiltinProgramLimits,
  type PortableExecutorComponents,
  type RunningTaskHandle,
  runBuiltinProgram,
} from '@askee/sandbox'
import type { CircuitOperation, CircuitTask } from './circuit.ts'
import { decodeProof, encodeProof, MAX_PROOF_DOCUMENT_BYTES } from './document.ts'
import { VERIFICATION_KEY } from './key.ts'
import { hashClaimWithoutInput, type ProofClaim, parseCompositeNumber, parseFactors } from './statement.ts'

/** The o1js version that produces the verification key in `key.ts`. */
const O1JS_VERSION = '3.1.0'
/** Memory that a consent must allow for a task that generates a zero-knowledge proof. */
export const PROVING_MEMORY_BYTES = 1024 * MIB
const VERIFYING_LIMITS: BuiltinProgramLimits = {
  outputBytes: 16,
  // Generous, because the process gets little CPU on a busy machine.
  wallTime: 1_800_000,
  cpuPercent: 100,
  processBytes: 2048 * MIB,
}

/** Generates and verifies zero-knowledge proofs. Requires o1js, which the user installs. */
export interface Prover {
  /** Why proofs are unavailable on this machine and how to fix it, or null if they are available. */
  hindrance(): string | null
  /**
   * Proves knowledge of the factors of the claim's number. Returns an empty output if `factor` is not a factor.
   * @param factor the task's result, in decimal digits
   * @param follow supervises the proving process until that process ends, and returns the process's output
   * @throws AskeeError `proofs/unavailable`, `proofs/number`, `sandbox/start`, or the error of `follow`
   */
  generateZKProof(
    claim: ProofClaim,
    factor: Uint8Array,
    limits: ProvingLimits,
    follow: (execution: RunningTaskHandle) => Promise<Uint8Array>,
  ): Promise<Uint8Array>
  /**
   * Resolves if the answer proves the claim.
   * @throws AskeeError `proofs/refused` if it does not; `proofs/unavailable` or `proofs/failed` if verification could not run
   */
  verifyZKProof(claim: ProofClaim, answer: Uint8Array, signal: AbortSignal): Promise<void>
}

export type ProvingLimits = Omit<BuiltinProgramLimits, 'outputBytes'>

/** Creates a prover. `folder` is where o1js was installed with `npm install --prefix`. o1js also caches its keys there. */
export function createProver(components: PortableExecutorComponents, folder: string): Prover {
  const o1jsFolder = join(folder, 'node_modules/o1js')
  const cache = join(folder, 'keys')

  const unavailableReason = (): string | null => {
    const version = installedVersion(o1jsFolder)
    if (version === O1JS_VERSION) return null
    const found =
      version === null
        ? 'o1js is not installed for this agent'
        : `expected o1js ${O1JS_VERSION}, found ${version}`
    return `${found}. It takes 193 MB of disk. A proof takes up to two minutes of processor time and 1 GB of memory. To install it: npm install --prefix ${shellQuote(folder)} o1js@${O1JS_VERSION}`
  }

  const startCircuit = (claim: ProofClaim, task: CircuitOperation, limits: BuiltinProgramLimits) => {
    const problem = unavailableReason()
    if (problem !== null) throw new AskeeError('proofs/unavailable', problem)
    mkdirSync(cache, { recursive: true, mode: 0o700 })
    const o1js = pathToFileURL(join(o1jsFolder, 'dist/node/index.js')).href
    const number = String(parseCompositeNumber(claim.input))
    const binding = String(hashClaimWithoutInput(claim))
    const module = new URL('./circuit.ts', import.meta.url)
    const reads = [fileURLToPath(new URL('.', module)), join(folder, 'node_modules/')]
    const program = { module: module.href, reads, writes: [join(cache, '/')] }
    const request: CircuitTask = { ...task, o1js, number, binding }
    return runBuiltinProgram(components, program, utf8(JSON.stringify(request)), limits)
  }

  return {
    hindrance: unavailableReason,
    async generateZKProof(claim, factor, limits, follow) {
      const pair = parseFactors(parseCompositeNumber(claim.input), factor)
      if (pair === null) return new Uint8Array()
      const factors = [String(pair[0]), String(pair[1])] as const
      const task = { do: 'prove', factors, cache, keyHash: VERIFICATION_KEY.hash } as const
      const execution = await startCircuit(claim, task, { ...limits, outputBytes: MAX_PROOF_DOCUMENT_BYTES })
      return encodeProof(claim, Buffer.from(await follow(execution)).toString())
    },
    async verifyZKProof(claim, answer, signal) {
      const proof = decodeProof(claim, answer)
      signal.throwIfAborted()
      const task = { do: 'verify', proof, key: VERIFICATION_KEY.data } as const
      const execution = await startCircuit(claim, task, VERIFYING_LIMITS)
      const kill = (): void => void execution.kill('nobody waits for it').catch(() => undefined)
      signal.addEventListener('abort', kill, { once: true })
      const outcome = await execution.outcome
      signal.removeEventListener('abort', kill)
      if (outcome.kind !== 'completed') {
        const why = outcome.kind === 'fault' ? outcome.message : outcome.kind
        throw new AskeeError('proofs/failed', `the proof could not be verified: ${why}`)
      }
      if (Buffer.from(outcome.result.output).toString() === 'right') return
      throw new AskeeError('proofs/refused', 'the proof does not hold: it was changed, or made up')
    },
  }
}

function installedVersion(folder: string): string | null {
  try {
    return String(JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).version)
  } catch {
    return null
  }
}
