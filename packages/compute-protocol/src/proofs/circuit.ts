/**
 * Creates and verifies proofs that the prover knows two factors, both greater than 1, of a given number. This file runs in its
 * own process, which loads o1js and no other Askee code.
 */
import { createRequire } from 'node:module'

export type CircuitOperation =
  | {
      readonly do: 'prove'
      /** The two factors in decimal, the smaller first. */
      readonly factors: readonly [string, string]
      /** Directory that caches proving keys, to speed up later proofs. */
      readonly cache: string
      /** Expected hash of the circuit's verification key. */
      readonly keyHash: string
    }
  | {
      readonly do: 'verify'
      readonly proof: string
      /** The verification key. */
      readonly key: string
    }

/** The request to the circuit process. Numbers are decimal strings. */
export type CircuitTask = CircuitOperation & {
  /** URL of the o1js entry file. */
  readonly o1js: string
  readonly number: string
  /** A hash below 2^248 that ties the proof to one campaign, task, node and deadline. */
  readonly binding: string
}

/** The parts of o1js used here. They are declared locally because o1js is not installed at build time. */
interface O1js {
  readonly Field: (value: bigint) => Field
  readonly Provable: { Array(type: O1js['Field'], length: number): unknown }
  readonly Cache: { FileSystem(directory: string): unknown }
  setBackend(backend: 'native'): void
  ZkProgram(definition: object): Program
  verify(proof: object, key: string): Promise<boolean>
}
interface Field {
  sub(other: number): Field
  mul(other: Field): Field
  toBits(length: number): unknown
  assertEquals(other: Field): void
}
interface Program {
  compile(options: { cache: unknown }): Promise<{ readonly verificationKey: { readonly hash: Field } }>
  prove(...inputs: unknown[]): Promise<{ readonly proof: { toJSON(): { readonly proof: string } } }>
}

/** Runs a circuit request. Returns the proof when proving, and `right` or `wrong` when verifying. */
export async function run(input: Uint8Array): Promise<Uint8Array> {
  const task = JSON.parse(Buffer.from(input).toString()) as CircuitTask
  const o1js = (await import(task.o1js)) as O1js
  // Parse untrusted proofs only with the WebAssembly backend.
  if (task.do === 'verify') return Buffer.from(await verify(o1js, task))
  if (hasNative(task.o1js)) o1js.setBackend('native')
  return Buffer.from(await prove(o1js, task))
}

/** Whether the native backend, which is three times faster, is installed for this platform. */
function hasNative(o1js: string): boolean {
  try {
    createRequire(o1js).resolve(`@o1js/native-${process.platform}-${process.arch}`)
    return true
  } catch {
    return false
  }
}

async function prove(o1js: O1js, task: CircuitTask & { do: 'prove' }): Promise<string> {
  const field = (digits: string) => o1js.Field(BigInt(digits))
  const program = programOf(o1js)
  const { verificationKey } = await program.compile({ cache: o1js.Cache.FileSystem(task.cache) })
  if (String(verificationKey.hash) !== task.keyHash) {
    throw new Error(`expected the verification key ${task.keyHash}, this o1js makes ${verificationKey.hash}`)
  }
  const claim = [task.number, task.binding].map(field)
  const { proof } = await program.prove(claim, ...task.factors.map(field))
  return proof.toJSON().proof
}

async function verify(o1js: O1js, task: CircuitTask & { do: 'verify' }): Promise<string> {
  const { number, binding, proof, key } = task
  const claimed = { publicInput: [number, binding], publicOutput: [], maxProofsVerified: 0, proof }
  // An exception here does not mean that the proof is wrong: the caller retries.
  return (await o1js.verify(claimed, key)) ? 'right' : 'wrong'
}

/** Defines the circuit. Any change here changes the verification key, and therefore `FACTORS_PROOF_FEATURE`. */
function programOf({ Field, ZkProgram, Provable }: O1js): Program {
  return ZkProgram({
    name: 'askee-factors',
    publicInput: Provable.Array(Field, 2),
    methods: {
      prove: {
        privateInputs: [Field, Field],
        async method([number]: readonly [Field, Field], smaller: Field, larger: Field) {
          // Both factors are at least 2, and small enough that their product cannot overflow the 254-bit field.
          smaller.sub(2).toBits(64)
          larger.sub(2).toBits(128)
          smaller.mul(larger).assertEquals(number)
        },
      },
    },
  })
}
