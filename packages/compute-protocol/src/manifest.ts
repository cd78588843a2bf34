import { TASK_KINDS, type TaskKind } from '@askee/consent'
import {
  AskeeError,
  BoundedMap,
  type CampaignId,
  type Digest,
  digestOf,
  type NodeId,
  type Timestamp,
} from '@askee/core'
import { HOUR } from '@askee/core/units'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { MAX_OUTPUT_BYTES, MAX_SHARED_BYTES } from '@askee/sandbox'
import { z } from 'zod'
import type { EnginePolicy } from './engine-policy.ts'
import { MAX_FEATURE_LENGTH, MAX_FEATURES, missingFeatures, type ProtocolFeature } from './features.ts'
import { boundedBytesField, digestField, fixedLengthBytesField, fuelField, nodeIdField } from './fields.ts'
import { BASELINE_MAX_OUTPUT_BYTES } from './names.ts'
import { FACTORS_PROOF_FEATURE } from './proofs/index.ts'

const MAX_CACHED_MANIFESTS = 64
const DOMAIN = 'askee/campaign/1'
export const MAX_MANIFEST_BYTES = 8192

/**
 * How long one task may run, in milliseconds, for each kind of task. Unless a campaign has a manifest extension, the whole
 * campaign must also end within this time (CMP-1).
 */
export const MAX_DURATION_BY_KIND: Readonly<Record<TaskKind, number>> = {
  'ml-training': 24 * HOUR,
  'data-processing': 8 * HOUR,
  'scientific-compute': 48 * HOUR,
}

/** Maximum duration of a campaign in milliseconds. */
export const MAX_CAMPAIGN_DURATION = 90 * 24 * HOUR

const MAX_TASKS = 100_000
/** Largest allowed `f`, which gives 21 replicas per task. The extra protection of more replicas would not justify their cost. */
export const MAX_F = 10
const MAX_PURPOSE_LENGTH = 2000

const common = {
  requester: nodeIdField,
  purpose: z.string().min(1).max(MAX_PURPOSE_LENGTH),
  kind: z.enum(TASK_KINDS),
  module: digestField,
  /** Digest of the block that lists the inputs' digests (32 bytes each, in order). */
  inputs: digestField,
  count: z.number().int().min(1).max(MAX_TASKS),
  resources: z.strictObject({
    fuel: fuelField.refine((fuel) => fuel > 0n, 'expected more than 0'),
    memoryBytes: z.number().int().min(65_536).max(4_294_967_296),
    outputBytes: z.number().int().min(0).max(MAX_OUTPUT_BYTES),
    wallTime: z
      .number()
      .int()
      .min(1)
      .max(48 * HOUR),
  }),
  f: z.number().int().min(0).max(MAX_F),
  created: z.number().int().nonnegative(),
  deadline: z.number().int().nonnegative(),
  minReputation: z.number().min(0).max(1),
  nonce: fixedLengthBytesField(16),
} as const

const engines = z.enum(['any', 'diverse'])
const needs = z.array(z.string().min(1).max(MAX_FEATURE_LENGTH)).min(1).max(MAX_FEATURES)
const shared = z.strictObject({ digest: digestField, bytes: z.number().int().min(1).max(MAX_SHARED_BYTES) })

/**
 * Version 2 adds the engine policy, which is `any` in version 1. Version 3 adds the features that the tasks require. A
 * campaign uses the lowest version that can express it.
 */
export const manifestSchema = z
  .discriminatedUnion('v', [
    z.strictObject({ v: z.literal(1), ...common }),
    z.strictObject({ v: z.literal(2), ...common, engines }),
    z.object({ v: z.literal(3), ...common, engines, needs, shared: shared.optional() }),
  ])
  .refine(
    (m) =>
      m.resources.outputBytes <= BASELINE_MAX_OUTPUT_BYTES ||
      (m.v === 3 && m.needs.includes('large-outputs')),
    {
      path: ['resources', 'outputBytes'],
      message: 'expected at most 16 MiB without the feature large-outputs',
    },
  )
  .refine((m) => m.v !== 3 || (m.shared !== undefined) === m.needs.includes('shared-data'), {
    path: ['shared'],
    message: 'expected shared data if and only if the feature shared-data is needed',
  })
  .refine((m) => m.deadline > m.created, {
    path: ['deadline'],
    message: 'expected a deadline after the creation time',
  })
  .refine((m) => m.deadline - m.created <= MAX_DURATION_BY_KIND[m.kind], {
    path: ['deadline'],
    message: 'expected a deadline within the maximum for this kind of work',
  })

type BaseManifest = z.output<typeof manifestSchema>

/** The terms of a campaign, with its extension applied if it has one. */
export type Manifest = BaseManifest & { readonly ceilings?: boolean }

/**
 * Schema of a manifest extension. An extension wraps a signed manifest and overrides its deadline and time limit.
 */
export const extensionSchema = z
  .strictObject({
    v: z.literal(4),
    requester: nodeIdField,
    created: common.created,
    deadline: common.deadline,
    needs: z.tuple([z.literal('long-tasks' satisfies ProtocolFeature)]),
    manifest: boundedBytesField(MAX_MANIFEST_BYTES),
    wallTime: common.resources.shape.wallTime,
    /** Whether a node with lower limits than the campaign's may take tasks. It gives up any task that exceeds its limits. */
    ceilings: z.boolean(),
  })
  .refine((e) => e.deadline > e.created && e.deadline - e.created <= MAX_CAMPAIGN_DURATION, {
    path: ['deadline'],
    message: 'expected a deadline within 90 days',
  })

type Extension = z.output<typeof extensionSchema>

/** The fields that this version can still read in a manifest from a newer version of Askee. */
const newerSchema = z.object({
  v: z.number().int().min(3),
  requester: nodeIdField,
  created: z.number().int().nonnegative(),
  deadline: z.number().int().nonnegative(),
  needs: needs.refine(
    (names) => missingFeatures(names).length > 0,
    'expected a feature that is not known here',
  ),
})

const announcedSchema = z.union([newerSchema, extensionSchema, manifestSchema])

/** Returns the lowest manifest version that can express a campaign's requirements, with the fields specific to that version. */
export function chooseManifestVersion(
  engines: EnginePolicy,
  needs: readonly ProtocolFeature[],
): { v: 1 } | { v: 2; engines: EnginePolicy } | { v: 3; engines: EnginePolicy; needs: string[] } {
  if (needs.length > 0) return { v: 3, engines, needs: [...needs] }
  return engines === 'any' ? { v: 1 } : { v: 2, engines }
}

/** Features that a node must support to work for the campaign. */
export function requiredFeatures(manifest: Manifest): readonly string[] {
  return manifest.v === 3 ? manifest.needs : []
}

/** Whether nodes return zero-knowledge proofs instead of results. */
export function requiresZkProof(manifest: Manifest): boolean {
  return requiredFeatures(manifest).includes(FACTORS_PROOF_FEATURE)
}

/** Which engines must agree on each result of the campaign. */
export function enginePolicyOf(manifest: Manifest): EnginePolicy {
  return manifest.v === 1 ? 'any' : manifest.engines
}

/** A manifest that its requester signed; `id` is the digest of the signed bytes. */
export interface SignedManifest {
  readonly id: CampaignId
  readonly manifest: Manifest
  readonly bytes: Uint8Array
  /** If `bytes` is a manifest extension, the manifest that it wraps. The campaign's id comes from that manifest. */
  readonly base?: SignedManifest
}

/** Unwraps a manifest extension. Commitments and proofs name the returned manifest's deadline. */
export function baseManifestOf(signed: SignedManifest): SignedManifest {
  return signed.base ?? signed
}

/** @throws AskeeError `compute/spec` naming the field that is out of range */
export function signManifest(identity: Identity, manifest: Manifest): SignedManifest {
  const bytes = signChecked(identity, manifestSchema, manifest)
  return { id: campaignIdOf(bytes), manifest, bytes }
}

/** Signs an extension of a manifest. @throws AskeeError `compute/spec` naming the field that is out of range */
export function extendManifest(
  identity: Identity,
  base: SignedManifest,
  terms: Pick<Extension, 'deadline' | 'wallTime' | 'ceilings'>,
): SignedManifest {
  const { requester, created } = base.manifest
  const extension = { v: 4, requester, created, needs: ['long-tasks'], manifest: base.bytes, ...terms }
  return verifyManifest(signChecked(identity, extensionSchema, extension))
}

function signChecked(identity: Identity, schema: z.ZodType, value: object): Uint8Array {
  const issue = schema.safeParse(value).error?.issues[0]
  if (issue !== undefined) throw new AskeeError('compute/spec', `${issue.path.join('.')}: ${issue.message}`)
  return signDocument(identity, DOMAIN, value)
}

function applyExtension(extension: Extension, bytes: Uint8Array): SignedManifest {
  const { requester, created, deadline, wallTime, ceilings } = extension
  const limits = { maxBytes: MAX_MANIFEST_BYTES, signer: requester }
  const { value } = verifyDocument(extension.manifest, DOMAIN, manifestSchema, limits)
  assertSigner(value.requester, requester)
  if (missingFeatures(requiredFeatures(value)).length > 0) throw needsNewerVersion(requiredFeatures(value))
  if (value.created !== created)
    throw new AskeeError('compute/spec', 'created: expected that of the manifest')
  const longest = MAX_DURATION_BY_KIND[value.kind]
  if (wallTime > longest) {
    const text = `resources.wallTime: expected at most ${longest / HOUR} hours for a task of ${value.kind}`
    throw new AskeeError('compute/spec', text)
  }
  const base = { id: campaignIdOf(extension.manifest), manifest: value, bytes: extension.manifest }
  const manifest = { ...value, deadline, resources: { ...value.resources, wallTime }, ceilings }
  return { id: base.id, manifest, bytes, base }
}

/**
 * Parses an untrusted manifest. Checks its size, schema and signature, and that the requester it names signed it.
 * @throws AskeeError `codec/*`, `signature/*`, or `compute/needs` if its tasks need a newer version of Askee
 */
export const verifyManifest = cached((bytes): SignedManifest => {
  const manifest = verifyCampaignAnnouncement(bytes)
  if ('module' in manifest) return { id: campaignIdOf(bytes), manifest, bytes }
  if ('manifest' in manifest) return applyExtension(manifest, bytes)
  throw needsNewerVersion(manifest.needs)
})

/** Caches the results for the latest valid manifests, because every announcement and assignment repeats one. */
function cached<T>(verify: (bytes: Uint8Array) => T): (bytes: Uint8Array) => T {
  const results = new BoundedMap<Digest, T>(MAX_CACHED_MANIFESTS)
  return (bytes) => {
    const digest = digestOf(bytes)
    const result = results.get(digest) ?? verify(new Uint8Array(bytes))
    results.set(digest, result)
    return result
  }
}

function needsNewerVersion(needs: readonly string[]): AskeeError {
  const message = `the job needs a newer version of Askee, one that knows: ${missingFeatures(needs).join(', ')}`
  return new AskeeError('compute/needs', message)
}

/**
 * Verifies an announced manifest before it is forwarded. If the manifest needs unknown features, only the fields that this
 * version can read are checked.
 * @throws AskeeError `codec/*`, `signature/*`
 */
export const verifyCampaignAnnouncement = cached((bytes): z.output<typeof announcedSchema> => {
  const document = verifyDocument(bytes, DOMAIN, announcedSchema, { maxBytes: MAX_MANIFEST_BYTES })
  assertSigner(document.value.requester, document.signer)
  return document.value
})

/** Maximum tolerated clock difference between two nodes, in milliseconds. */
export const MAX_CLOCK_SKEW = 300_000

/**
 * Whether the creation time is too far in the future. Such a manifest could evade the maximum campaign duration. A long campaign
 * may be early by 1 % of its duration, so that a job that was submitted in the wrong time zone runs once the clock is corrected.
 */
export function isFromFuture(
  { created, deadline }: Pick<Manifest, 'created' | 'deadline'>,
  now: Timestamp,
): boolean {
  return created > now + Math.max(MAX_CLOCK_SKEW, Math.min(MAX_CAMPAIGN_DURATION, deadline - created) / 100)
}

export function isPastDeadline(manifest: Pick<Manifest, 'deadline'>, now: Timestamp): boolean {
  return now >= manifest.deadline
}

function assertSigner(requester: NodeId, signer: NodeId): void {
  if (requester !== signer) {
    throw new AskeeError('signature/signer', `the manifest names ${requester} but ${signer} signed it`)
  }
}

function campaignIdOf(bytes: Uint8Array): CampaignId {
  return digestOf(bytes) as string as CampaignId
}
