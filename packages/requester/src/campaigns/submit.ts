import type { ProtocolFeature } from '@askee/compute-protocol/features'
import {
  chooseManifestVersion,
  extendManifest,
  MAX_CAMPAIGN_DURATION,
  MAX_DURATION_BY_KIND,
  type SignedManifest,
  signManifest,
} from '@askee/compute-protocol/manifest'
import {
  BASELINE_MAX_INPUT_BYTES,
  BASELINE_MAX_MODULE_BYTES,
  BASELINE_MAX_OUTPUT_BYTES,
} from '@askee/compute-protocol/names'
import {
  FACTORS_PROOF_FEATURE,
  MAX_PROOF_DOCUMENT_BYTES,
  PROVING_MEMORY_BYTES,
  type Prover,
  parseCompositeNumber,
} from '@askee/compute-protocol/proofs'
import { AskeeError, type Digest, digestOf, fromHex, type Random, toHex, utf8 } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { CampaignSpec } from '../api.ts'
import { DEFAULT_REFEREE_SHARE } from '../coordinator/state/referee-budget.ts'
import type { AdaptiveSettings, RefereeSettings } from '../coordinator/state/types.ts'
import type { TaskModuleInfo } from './task-module.ts'

type Spec = Omit<CampaignSpec, 'inputs' | 'module'>

const invalid = (text: string): AskeeError => new AskeeError('compute/spec', text)

/** The most memory, in bytes, that the manifest of a module with a memory guard states. */
const MAX_BASELINE_MEMORY = 1024 ** 3

/**
 * Builds and signs the manifest for a request.
 * @param secret the spot-check secret of an adaptive campaign
 * @throws AskeeError `compute/spec` naming what is out of range
 */
export function buildSignedManifest(
  components: { identity: Identity; random: Random },
  spec: Spec,
  inputs: { readonly list: Digest; readonly count: number; readonly largest: number },
  module: TaskModuleInfo,
  now: number,
  secret?: string,
): SignedManifest {
  const { fuel, outputBytes, wallTime } = spec.resources
  const ceilings = spec.limits === 'ceilings'
  const longest = MAX_DURATION_BY_KIND[spec.kind]
  const isRenewed = spec.deadlineFrom === 'progress'
  const duration = isRenewed ? Math.max(spec.deadline, MAX_CAMPAIGN_DURATION) : spec.deadline
  // A proof names the manifest's deadline, so a proven campaign cannot be extended.
  const isExtended = spec.prove === undefined && (ceilings || duration > longest)
  const base = isExtended && ceilings ? baselineOf(spec, module) : spec.resources
  const created = Math.floor(now)
  const needs: ProtocolFeature[] = []
  if (inputs.largest > BASELINE_MAX_INPUT_BYTES) needs.push('large-inputs')
  if (module.byteLength > BASELINE_MAX_MODULE_BYTES) needs.push('large-modules')
  if (outputBytes > BASELINE_MAX_OUTPUT_BYTES) needs.push('large-outputs')
  if (spec.shared !== undefined) needs.push('shared-data')
  if (module.deepStack) needs.push('deep-stack')
  if (spec.prove === 'factors') needs.push(FACTORS_PROOF_FEATURE)
  const signed = signManifest(components.identity, {
    ...chooseManifestVersion(spec.engines ?? 'any', needs),
    requester: components.identity.id,
    purpose: spec.purpose,
    kind: spec.kind,
    module: module.digest,
    ...(spec.shared && { shared: spec.shared }),
    inputs: inputs.list,
    count: inputs.count,
    resources: { fuel, memoryBytes: base.memoryBytes, outputBytes, wallTime: base.wallTime },
    f: spec.f,
    created,
    deadline: created + (isExtended || isRenewed ? Math.min(duration, longest) : duration),
    minReputation: spec.minReputation,
    nonce: secret === undefined ? components.random.bytes(16) : deriveManifestNonce(secret),
  })
  if (!isExtended) return signed
  return extendManifest(components.identity, signed, { deadline: created + duration, wallTime, ceilings })
}

/**
 * Returns the memory and time limits of the manifest that an extension wraps. Memory is lowered only for a
 * module with a memory guard, because less memory could change the results of any other module.
 */
function baselineOf(
  { resources, baseline = resources }: Spec,
  module: TaskModuleInfo,
): NonNullable<Spec['baseline']> {
  const wallTime = Math.min(baseline.wallTime, resources.wallTime)
  const lower = Math.min(baseline.memoryBytes, resources.memoryBytes, MAX_BASELINE_MEMORY)
  const guarded = module.guardedBytes ?? Number.POSITIVE_INFINITY
  const mayLower = guarded <= resources.memoryBytes && (module.memory?.min ?? 0) * 65_536 <= lower
  return { memoryBytes: mayLower ? lower : resources.memoryBytes, wallTime }
}

/**
 * Derives the manifest's nonce from the spot-check secret, so that the requester cannot change the secret later. The nonce is
 * 16 bytes long like a random one, as the manifest's schema requires.
 */
export function deriveManifestNonce(secret: string): Uint8Array {
  return fromHex(digestOf(fromHex(secret))).subarray(0, 16)
}

/** Rejects options that conflict with a checker, under which each result comes from a single node. */
export function assertOptionsAllowChecker({ assurance, engines }: Spec, hasExecutor: boolean): void {
  if (!hasExecutor) throw invalid('check: this computer has no sandbox for checkers')
  const other = assurance === 'adaptive' ? 'assurance adaptive' : engines === 'diverse' && 'engines diverse'
  if (other) throw invalid(`check: one computer computes each task; leave out ${other}`)
}

/**
 * Makes the proof verifier the checker of a campaign that asks for zero-knowledge proofs. Also raises the campaign's memory and
 * output limits to what a proof needs.
 * @throws AskeeError `compute/spec`, `proofs/unavailable` if this node cannot verify proofs
 */
export function withZkProofVerifier(spec: Spec, prover: Pick<Prover, 'hindrance'> | undefined): Spec {
  if (spec.check !== undefined)
    throw invalid('prove: a checker sees answers, which are not shown; leave out check')
  const hindrance = prover === undefined ? 'this computer has no proof verifier' : prover.hindrance()
  if (hindrance !== null)
    throw new AskeeError('proofs/unavailable', `no proof could be verified here: ${hindrance}`)
  const { resources } = spec
  const memoryBytes = Math.max(resources.memoryBytes, PROVING_MEMORY_BYTES)
  const outputBytes = Math.max(resources.outputBytes, MAX_PROOF_DOCUMENT_BYTES)
  const check = utf8(FACTORS_PROOF_FEATURE)
  return { ...spec, check, resources: { ...resources, memoryBytes, outputBytes } }
}

/**
 * Checks that every input is a number that the zero-knowledge proof of factors supports.
 * @throws AskeeError `proofs/number` naming the first invalid input
 */
export async function assertFactorableInputs(
  inputs: readonly Digest[],
  read: (input: Digest) => Promise<Uint8Array | undefined> | Uint8Array | undefined,
): Promise<void> {
  for (const [index, input] of inputs.entries()) {
    try {
      parseCompositeNumber((await read(input)) ?? new Uint8Array())
    } catch (error) {
      if (!(error instanceof AskeeError)) throw error
      throw new AskeeError(error.code, `input ${index}: ${error.message}`)
    }
  }
}

/** The referee's settings for a request, or undefined if a checker or the majority decides. */
export function createRefereeSettings(random: Random, spec: Spec): RefereeSettings | undefined {
  const { referee = true, refereeBudget, check } = spec
  if (!referee || check !== undefined) return undefined
  const share = refereeBudget === undefined ? DEFAULT_REFEREE_SHARE : refereeBudget / 100
  if (share >= 0 && share <= 1) return { secret: toHex(random.bytes(32)), share }
  throw invalid(`refereeBudget: expected 0 to 100 percent, received ${refereeBudget}`)
}

/** Default limit on provisional results at a time. */
const DEFAULT_PROVISIONAL = 1000
/** A campaign with a higher output limit has no provisional results, because they fill volunteers' disks until accepted. */
const MAX_PROVISIONAL_OUTPUT_BYTES = 1_048_576

/** The adaptive policy for a request, or undefined if it is not adaptive. */
export function createAdaptiveSettings(random: Random, spec: Spec): AdaptiveSettings | undefined {
  const { assurance, provisional = DEFAULT_PROVISIONAL, resources } = spec
  if (assurance !== 'adaptive') return undefined
  if (!Number.isSafeInteger(provisional) || provisional < 0)
    throw invalid(`provisional: expected a whole number from 0, received ${provisional}`)
  const isLarge = resources.outputBytes > MAX_PROVISIONAL_OUTPUT_BYTES
  return { secret: toHex(random.bytes(32)), provisional: isLarge ? 0 : provisional }
}
