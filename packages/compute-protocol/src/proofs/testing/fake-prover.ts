import { AskeeError, utf8 } from '@askee/core'
import type { RunningTaskHandle } from '@askee/sandbox'
import { decodeProof, encodeProof } from '../document.ts'
import type { Prover } from '../prover.ts'
import { hashClaimWithoutInput, parseCompositeNumber, parseFactors } from '../statement.ts'

/** An instant prover with forgeable proofs, for testing code that handles proofs. */
export function createFakeProver(unavailableReason: string | null = null): Prover {
  return {
    hindrance: () => unavailableReason,
    async generateZKProof(claim, factor, _limits, follow) {
      if (parseFactors(parseCompositeNumber(claim.input), factor) === null) return new Uint8Array()
      const proof = await follow(executionOf(utf8(String(hashClaimWithoutInput(claim)))))
      return encodeProof(claim, Buffer.from(proof).toString())
    },
    async verifyZKProof(claim, answer) {
      if (decodeProof(claim, answer) === String(hashClaimWithoutInput(claim))) return
      throw new AskeeError('proofs/refused', 'the proof does not hold')
    },
  }
}

function executionOf(output: Uint8Array): RunningTaskHandle {
  return {
    outcome: Promise.resolve({ kind: 'completed', result: { output, trap: null, fuel: 0n as never } }),
    freeze: async () => {},
    thaw: async () => {},
    kill: async () => {},
    checkpoint: async () => {},
    usage: async () => ({ cpuTime: 0, wallTime: 0, frozenTime: 0, peakMemoryBytes: 0 }),
  }
}
