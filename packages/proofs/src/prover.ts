import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { AskeeError, shellWord, utf8 } from '@askee/core'
import {
  type Execution,
  type OwnProgramLimits,
  type PortableExecutorComponents,
  runOwnProgram,
} from '@askee/sandbox'
import type { CircuitTask, Doing } from './circuit.ts'
import { decodeProof, encodeProof, MAX_ANSWER_BYTES } from './document.ts'
import { VERIFICATION_KEY } from './key.ts'
import { bindingOf, type Claim, factorsOf, numberOf } from './statement.ts'

/** The version whose circuits have the pinned key. */
const O1JS = '3.1.0'
const MIB = 1024 * 1024
/** Memory that a consent must allow a task whose answer is proven. Bytes. */
export const PROVING_BYTES = 1024 * MIB
const VERIFYING_LIMITS: OwnProgramLimits = {
  outputBytes: 16,
  // Beside busy programs it hardly runs.
  wallTime: 1_800_000,
  cpuPercent: 100,
  processBytes: 2048 * MIB,
}

/** Shows that an answer is known, and not the answer; and checks what others show. With o1js, which its person installs. */
export interface Prover {
  /** Why this machine can do neither, and what to do about it; null when it can. */
  hindrance(): string | null
  /**
   * An answer that shows that the factors of the claim's number are known. Empty when `factor` is none: then there is nothing to show.
   * @param factor what the task found, in decimal digits
   * @param follow carries the process through to its end, and gives its output
   * @throws AskeeError `proofs/unavailable`, `proofs/number`, `sandbox/start`, and what `follow` throws
   */
  generateZKProof(
    claim: Claim,
    factor: Uint8Array,
    limits: ProvingLimits,
    follow: (execution: Execution) => Promise<Uint8Array>,
  ): Promise<Uint8Array>
  /**
   * Resolves when the answer proves the claim.
   * @throws AskeeError `proofs/refused` saying why it does not; `proofs/unavailable`, `proofs/failed` when that could not be found out
   */
  verifyZKProof(claim: Claim, answer: Uint8Array, signal: AbortSignal): Promise<void>
}

export type ProvingLimits = Omit<OwnProgramLimits, 'outputBytes'>

/** @param folder where `npm install --prefix` puts o1js, and where its keys are kept */
export function createProver(components: PortableExecutorComponents, folder: string): Prover {
  const package_ = join(folder, 'node_modules/o1js')
  const cache = join(folder, 'keys')

  const hindrance = (): string | null => {
    const version = installedVersion(package_)
    if (version === O1JS) return null
    const found =
      version === null ? 'o1js is not installed for this agent' : `expected o1js ${O1JS}, found ${version}`
    return `${found}. It takes 193 MB of disk. A proof takes up to two minutes of processor time and 1 GB of memory. To install it: npm install --prefix ${shellWord(folder)} o1js@${O1JS}`
  }

  const begin = (claim: Claim, task: Doing, limits: OwnProgramLimits): Promise<Execution> => {
    const problem = hindrance()
    if (problem !== null) throw new AskeeError('proofs/unavailable', problem)
    mkdirSync(cache, { recursive: true, mode: 0o700 })
    const o1js = pathToFileURL(join(package_, 'dist/node/index.js')).href
    const [number, binding] = [numberOf(claim.input), bindingOf(claim)].map(String) as [string, string]
    const module = new URL('./circuit.ts', import.meta.url)
    const reads = [fileURLToPath(new URL('.', module)), join(folder, 'node_modules/')]
    const program = { module: module.href, reads, writes: [join(cache, '/')] }
    const whole: CircuitTask = { ...task, o1js, number, binding }
    return runOwnProgram(components, program, utf8(JSON.stringify(whole)), limits)
  }

  return {
    hindrance,
    async generateZKProof(claim, factor, limits, follow) {
      const factors = factorsOf(numberOf(claim.input), factor)?.map(String)
      if (factors === undefined) return new Uint8Array()
      const task = {
        do: 'prove',
        factors: factors as [string, string],
        cache,
        keyHash: VERIFICATION_KEY.hash,
      } as const
      const execution = await begin(claim, task, { ...limits, outputBytes: MAX_ANSWER_BYTES })
      return encodeProof(claim, Buffer.from(await follow(execution)).toString())
    },
    async verifyZKProof(claim, answer, signal) {
      const proof = decodeProof(claim, answer)
      signal.throwIfAborted()
      const execution = await begin(
        claim,
        { do: 'verify', proof, key: VERIFICATION_KEY.data },
        VERIFYING_LIMITS,
      )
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
