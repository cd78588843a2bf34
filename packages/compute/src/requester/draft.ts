import { type Digest, digestOf, type Timestamp } from '@askee/core'
import type { CampaignRequest } from '../api.ts'
import type { CoordinatorConfig, CoordinatorPolicy } from '../coordinator/state.ts'
import { storeAndPinBlock } from '../pinned-block.ts'
import type { SignedManifest } from '../protocol/manifest.ts'
import { BASELINE_MAX_MODULE_BYTES } from '../protocol/names.ts'
import type { Semaphore } from '../semaphore.ts'
import { encodeInputList } from './campaign.ts'
import { prepareCheckerModule } from './checking.ts'
import type { RequesterComponents } from './components.ts'
import { storeInputs } from './inputs.ts'
import { pinCompleteImage } from './shared-image.ts'
import {
  assertFactorableInputs,
  assertOptionsAllowChecker,
  buildCoordinatorConfig,
  buildSignedManifest,
  createAdaptivePolicy,
  createRefereePolicy,
  isDisputable,
  validateTaskModule,
  withZkProofVerifier,
} from './submit.ts'

/** A signed campaign that has not been journaled or announced yet. */
export interface PreparedCampaign {
  readonly signed: SignedManifest
  readonly submitted: Timestamp
  readonly config: CoordinatorConfig
  /** Digests of the inputs, in order. */
  readonly inputs: readonly Digest[]
  /** Digests of the chunks of the campaign's shared data. */
  readonly chunks: readonly Digest[]
  /** Blobs to write to the journal. */
  readonly blobs: readonly (readonly [Digest, Uint8Array])[]
  /** Functions that unpin the campaign's blocks. */
  readonly unpin: readonly (() => void)[]
}

/**
 * Validates a request, stores its blocks and signs its manifest.
 * @param admissions limits how many modules are validated at once
 * @throws AskeeError as `Requester.submit`, leaving nothing pinned
 */
export async function prepareCampaign(
  components: RequesterComponents,
  { inputs, ...asked }: CampaignRequest,
  policy: CoordinatorPolicy,
  admissions: Semaphore,
): Promise<PreparedCampaign> {
  const { clock, blocks, mesh, random, prover, checkExecutor } = components
  const spec = asked.prove === undefined ? asked : withZkProofVerifier(asked, prover)
  const adaptive = createAdaptivePolicy(random, spec)
  const referee = checkExecutor && createRefereePolicy(random, spec)
  const admission = await admissions.use(1, () => validateTaskModule(spec))
  const { check } = spec
  if (check !== undefined) {
    assertOptionsAllowChecker(spec, checkExecutor !== undefined)
    if (spec.prove === undefined) await admissions.use(1, () => prepareCheckerModule(check))
  }
  const { digests, small, unpin, largest } = await storeInputs(components, inputs)
  try {
    if (spec.prove) await assertFactorableInputs(digests, (digest) => small.get(digest) ?? blocks.get(digest))
    const chunks = spec.shared ? await pinCompleteImage(blocks, spec.shared, unpin) : []
    const submitted = clock.now()
    const list = encodeInputList(digests)
    const about = { list: digestOf(list), count: digests.length, largest }
    const signed = buildSignedManifest(components, spec, about, admission, submitted, adaptive?.secret)
    for (const bytes of [spec.module, list]) {
      unpin.push(await storeAndPinBlock(blocks, bytes, (block) => mesh.putBlock(block)))
    }
    const checker = check === undefined ? [] : [[digestOf(check), check] as const]
    const disputes = isDisputable(spec, largest) && referee !== undefined
    const more = {
      adaptive,
      audited: spec.assurance === 'audited' && check === undefined,
      referee,
      check: checker[0]?.[0],
      disputes,
      claims: spec.claims,
      stallTimeout: spec.deadlineFrom === 'progress' ? spec.deadline : undefined,
      hasLessMemory: signed.manifest.resources.memoryBytes < spec.resources.memoryBytes,
    }
    // The default lease slack covers a module of up to 16 MiB.
    const moduleBytes = Math.max(0, spec.module.byteLength - BASELINE_MAX_MODULE_BYTES)
    const config = buildCoordinatorConfig(
      signed,
      policy,
      largest + moduleBytes + (spec.shared?.bytes ?? 0),
      more,
    )
    const blobs = [[signed.manifest.inputs, list] as const, ...checker, ...small]
    return { signed, submitted, config, inputs: digests, chunks, blobs, unpin }
  } catch (error) {
    for (const release of unpin) release()
    throw error
  }
}
