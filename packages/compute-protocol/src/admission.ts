import {
  type Digest,
  digestOf,
  domainHash,
  type NodeId,
  type Random,
  type Timestamp,
  utf8,
} from '@askee/core'
import { MINUTE } from '@askee/core/units'
import type { Identity } from '@askee/keys'
import { z } from 'zod'
import { campaignIdField, digestField, nodeIdField } from './fields.ts'
import { type Manifest, type SignedManifest, signManifest } from './manifest.ts'
import { MAX_HEARTBEAT_INTERVAL, MAX_LISTED_CAMPAIGNS, signedManifestField } from './messages.ts'
import { MAX_BATCH_ENTRIES } from './names.ts'

/**
 * Who may take part in a campaign. `invited` accepts only private invitations, and `any-invitation` public ones too. A volunteer
 * that the researcher approved may take part in every mode.
 */
export type AdmissionMode = 'anyone' | 'any-invitation' | 'invited' | 'approved' | 'fleet'

const statusSchema = z.enum([
  'admitted',
  'waiting',
  'invitation-needed',
  'invitation-ended',
  'invitation-full',
  'fleet-only',
  'removed',
  'blocked',
])
/** Whether a requester admits a volunteer, or why not. */
export type AdmissionStatus = z.output<typeof statusSchema>

const standingSchema = z.strictObject({
  status: z.enum([
    ...statusSchema.options,
    'retired',
    'quarantined',
    'isolated',
    'suspected',
    'reported',
    'stopped',
    'probation',
  ]),
  /** When the status ends by itself. */
  until: z.number().int().min(0).max(8.64e15).nullable(),
})
/** A machine's one standing in a project. docs/researchers/volunteers.md explains each status. */
export type Standing = z.output<typeof standingSchema>

const totalsSchema = z.strictObject({
  tasks: z.number().int().nonnegative(),
  taskTime: z.number().int().nonnegative(),
  /** Fuel, as a decimal string. */
  credit: z.string().regex(/^\d{1,40}$/),
})
/** What a project has credited to the earlier nodes of a personality. */
export type InheritedTotals = z.output<typeof totalsSchema>

export const MAX_PRESENTED_INVITATIONS = 8
const MAX_NAME_LENGTH = 64
const MAX_CERTIFICATE_LENGTH = 8192

/** A volunteer's request for the campaigns that it may work for, with its credentials. */
export const applicationSchema = z.strictObject({
  v: z.literal(3),
  name: z.string().min(1).max(MAX_NAME_LENGTH).nullable(),
  invitations: z
    .array(z.strictObject({ key: digestField, proof: digestField }))
    .max(MAX_PRESENTED_INVITATIONS),
  /** The volunteer's certificate chain from its fleet, in PEM. */
  certificate: z.string().max(MAX_CERTIFICATE_LENGTH).nullable(),
  /** The announcement that the volunteer's personality signed for this requester. */
  personality: z.custom<Uint8Array>((value) => value instanceof Uint8Array).nullable(),
  /** A random name of the volunteer's process, which distinguishes copies of one node. */
  instance: z.string().max(32),
  /** Whether the volunteer has stopped itself, because its data was copied or rolled back. */
  isStopped: z.boolean(),
})
export type Application = z.output<typeof applicationSchema>
export const applicationResponseSchema = z.strictObject({
  manifests: z.array(signedManifestField).max(MAX_LISTED_CAMPAIGNS),
  /** Offers that follow an announcement are to be spread over this time. */
  spread: z.number().int().min(0).max(MAX_HEARTBEAT_INTERVAL),
  status: statusSchema,
  standing: standingSchema,
  inherited: totalsSchema.nullable(),
})

/** A requester's notice of a change in admission. */
export const admissionNoticeSchema = z.strictObject({
  v: z.literal(1),
  /** Voids these nodes' tickets for shared data that expire by `until`. Null asks the receiver to apply again. */
  tickets: z
    .strictObject({
      campaign: campaignIdField,
      nodes: z.array(nodeIdField).max(MAX_BATCH_ENTRIES),
      until: z.number().int().nonnegative(),
    })
    .nullable(),
})
export type VoidTickets = NonNullable<z.output<typeof admissionNoticeSchema>['tickets']>

/** The secret of a public invitation. It follows from the signed terms, so every link, code, page and file carries it. */
export function publicSecretOf(signedTerms: string): string {
  return domainHash('askee/public-invitation/1', utf8(signedTerms))
}

/** The name under which a requester looks up an invitation. It does not reveal the secret. */
export function invitationKeyOf(secret: string): Digest {
  return domainHash('askee/invitation-key/1', utf8(secret))
}

/** Proves that `node` knows an invitation's secret. The proof is useless to any other node, and with any other requester. */
export function proveInvitation(secret: string, requester: NodeId, node: NodeId): Digest {
  return domainHash('askee/invitation-proof/1', utf8(secret), utf8(requester), utf8(node))
}

/** Whether `proof` is that of `proveInvitation`. It compares digests, so that its time reveals nothing about the right proof. */
export function isInvitationProof(proof: Digest, secret: string, requester: NodeId, node: NodeId): boolean {
  return digestOf(utf8(proof)) === digestOf(utf8(proveInvitation(secret, requester, node)))
}

const NO_BLOCK = '0'.repeat(64) as Digest
const BEACON_LIFETIME = 10 * MINUTE

/**
 * Signs the announcement that replaces a private campaign's manifest in gossip. It tells volunteers to ask for their campaigns,
 * and reveals nothing about the work.
 */
export function signBeacon(identity: Identity, random: Random, now: Timestamp): SignedManifest {
  const created = Math.floor(now)
  return signManifest(identity, {
    v: 1,
    requester: identity.id,
    purpose: 'Private work for admitted volunteers with a current version of Askee',
    kind: 'scientific-compute',
    module: NO_BLOCK,
    inputs: NO_BLOCK,
    count: 1,
    resources: {
      fuel: 1n as Manifest['resources']['fuel'],
      memoryBytes: 65_536,
      outputBytes: 0,
      wallTime: 1,
    },
    f: 0,
    created,
    deadline: created + BEACON_LIFETIME,
    minReputation: 0,
    nonce: random.bytes(16),
  })
}

export function isBeacon({ module }: Manifest): boolean {
  return module === NO_BLOCK
}
