import { enginePolicyOf } from '@askee/compute-protocol/manifest'
import { BASELINE_MAX_INPUT_BYTES, BASELINE_MAX_MODULE_BYTES } from '@askee/compute-protocol/names'
import { storeAndPinBlock } from '@askee/compute-protocol/pinned-block'
import type { Semaphore } from '@askee/compute-protocol/semaphore'
import { imageNotStoredError } from '@askee/compute-protocol/shared-image'
import { SLOWEST_BYTES_PER_MS } from '@askee/compute-protocol/task-limits'
import { type Digest, digestOf } from '@askee/core'
import type { CampaignRequest } from '../api.ts'
import type { RequesterComponents } from '../components.ts'
import { verificationPolicyOf } from '../coordinator/policies/index.ts'
import type { CoordinatorConfig, CoordinatorPolicy } from '../coordinator/state/state.ts'
import { prepareCheckerModule } from '../referee/checking.ts'
import { storeInputs } from '../transfers/inputs.ts'
import { pinImage } from '../transfers/shared-image.ts'
import { type Campaign, encodeInputList } from './campaign.ts'
import {
  assertFactorableInputs,
  assertOptionsAllowChecker,
  buildSignedManifest,
  createAdaptiveSettings,
  createRefereeSettings,
  withZkProofVerifier,
} from './submit.ts'
import { pinTaskModule, validateTaskModule } from './task-module.ts'

/** A signed campaign that has not been journaled or announced yet. */
export interface PreparedCampaign
  extends Pick<Campaign, 'signed' | 'submitted' | 'inputs' | 'chunks' | 'unpin'> {
  readonly config: CoordinatorConfig
  /** Blobs to write to the journal. */
  readonly blobs: readonly (readonly [Digest, Uint8Array])[]
}

/**
 * Validates a request, stores its blocks and signs its manifest.
 * @param admissions limits how many modules are validated at once
 * @throws AskeeError as `Requester.submit`, leaving nothing pinned
 */
export async function prepareCampaign(
  components: RequesterComponents,
  { inputs, ...asked }: CampaignRequest,
  { policy, version }: { readonly policy: CoordinatorPolicy; readonly version: string },
  admissions: Semaphore,
): Promise<PreparedCampaign> {
  const { clock, blocks, mesh, random, prover, checkExecutor } = components
  const spec = asked.prove === undefined ? asked : withZkProofVerifier(asked, prover)
  const adaptive = createAdaptiveSettings(random, spec)
  const referee = checkExecutor && createRefereeSettings(random, spec)
  const module = await admissions.use(1, () => validateTaskModule(blocks, { ...spec, module: asked.module }))
  const { check } = spec
  if (check !== undefined) {
    assertOptionsAllowChecker(spec, checkExecutor !== undefined)
    if (spec.prove === undefined) await admissions.use(1, () => prepareCheckerModule(check))
  }
  const { digests, small, unpin, largest } = await storeInputs(components, inputs)
  try {
    if (spec.prove) await assertFactorableInputs(digests, (digest) => small.get(digest) ?? blocks.get(digest))
    const { shared } = spec
    const image = shared && (await pinImage(blocks, shared, unpin))
    if (shared && !image?.isComplete) throw imageNotStoredError(shared)
    const submitted = clock.now()
    const list = encodeInputList(digests)
    const about = { list: digestOf(list), count: digests.length, largest }
    const signed = buildSignedManifest(components, spec, about, module, submitted, adaptive?.secret)
    const put = (block: Uint8Array): Promise<Digest> => mesh.putBlock(block)
    unpin.push(await pinTaskModule(blocks, asked.module, put))
    unpin.push(await storeAndPinBlock(blocks, list, put))
    const checker = check && ([digestOf(check), check] as const)
    // A disputed task must fit into a fraud proof, which is checked on only one engine.
    const fitsProof =
      !shared && largest <= BASELINE_MAX_INPUT_BYTES && module.byteLength <= BASELINE_MAX_MODULE_BYTES
    // The most bytes that a worker downloads for one lease. The default slack covers a module of up to 16 MiB.
    const download =
      largest + Math.max(0, module.byteLength - BASELINE_MAX_MODULE_BYTES) + (shared?.bytes ?? 0)
    const { id, manifest } = signed
    const config: CoordinatorConfig = {
      campaign: id,
      f: manifest.f,
      count: manifest.count,
      deadline: manifest.deadline,
      ...(spec.deadlineFrom === 'progress' && { stallTimeout: spec.deadline }),
      minReputation: manifest.minReputation,
      wallTime: manifest.resources.wallTime,
      engines: enginePolicyOf(manifest),
      assurance: checker ? 'checked' : (spec.assurance ?? 'strict'),
      ...(adaptive && { adaptive }),
      ...(referee && { referee }),
      ...(checker && { check: checker[0] }),
      ...(referee && fitsProof && spec.engines !== 'diverse' && { disputes: true }),
      ...(spec.claims && { minVersion: version }),
      policy: { ...policy, leaseSlack: policy.leaseSlack + Math.ceil(download / SLOWEST_BYTES_PER_MS) },
    }
    // A campaign without a policy must not reach the journal.
    verificationPolicyOf(config)
    const blobs = [[manifest.inputs, list] as const, ...(checker ? [checker] : []), ...small]
    return { signed, submitted, config, inputs: digests, chunks: image?.chunks ?? [], blobs, unpin }
  } catch (error) {
    for (const release of unpin) release()
    throw error
  }
}
