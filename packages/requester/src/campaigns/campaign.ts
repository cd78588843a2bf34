import type { SignedManifest } from '@askee/compute-protocol/manifest'
import { openImage, sharedImageOf } from '@askee/compute-protocol/shared-image'
import { openStoredInput } from '@askee/compute-protocol/stored-input'
import { type BlockStore, type Digest, fromHex, type NodeId, toHex } from '@askee/core'
import { type ExecutionInput, type ExecutionRequest, MIN_SPOOLED_BYTES } from '@askee/sandbox'
import type { CampaignRouter } from '@askee/trust/routing'
import type { OfferRefusal } from '../coordinator/leases/volunteers.ts'
import { initialLivenessState, type LivenessState } from '../coordinator/liveness.ts'
import { CoordinatorPacer } from '../coordinator/pacing.ts'
import type { CoordinatorEvent } from '../coordinator/state/events.ts'
import type { CoordinatorState } from '../coordinator/state/state.ts'
import type { Journal, JournalEntry } from '../journal/journal.ts'
import type { Announcer } from '../protocol/announcer.ts'
import { PendingReconnections } from '../protocol/reconnections.ts'
import { VolunteerProblems } from './problems.ts'

/** Data that must be written to disk in the same transaction as an event. */
export type JournalAttachments = Partial<Pick<JournalEntry, 'outputs' | 'files' | 'documents'>>

export interface PendingEvent {
  readonly event: CoordinatorEvent
  readonly attachments: JournalAttachments
  readonly done: PromiseWithResolvers<void>
}

/** A campaign's in-memory state on the requester. */
export interface Campaign {
  readonly signed: SignedManifest
  readonly submitted: number
  /** Digests of the inputs, in order. */
  readonly inputs: readonly Digest[]
  /** Digests of the chunks of the campaign's shared data; set while the campaign runs. */
  chunks: readonly Digest[]
  state: CoordinatorState
  /** The latest time that the coordinator has been given. */
  latest: number
  readonly liveness: LivenessState
  /** Nodes whose offers were refused. Not journaled: they offer again after a restart. */
  readonly turnedAway: Map<NodeId, OfferRefusal>
  /** Not journaled either. */
  readonly problems: VolunteerProblems
  /** The shortest time in which each node has responded to a request. */
  readonly roundTrips: Map<NodeId, number>
  readonly routes: CampaignRouter
  readonly pacer: CoordinatorPacer
  readonly reconnecting: PendingReconnections
  /** Set while the campaign runs. */
  announcer?: Announcer
  pending: PendingEvent[]
  readonly abort: AbortController
  /** Functions that unpin the campaign's blocks. */
  readonly unpin: (() => void)[]
  readonly finished: PromiseWithResolvers<void>
}

export function createCampaign(
  parts: Pick<Campaign, 'signed' | 'submitted' | 'inputs' | 'state' | 'routes'>,
  silence: number,
): Campaign {
  return {
    ...parts,
    chunks: [],
    latest: parts.state.advancedAt ?? 0,
    liveness: initialLivenessState(silence),
    turnedAway: new Map(),
    problems: new VolunteerProblems(),
    roundTrips: new Map(),
    pacer: new CoordinatorPacer(),
    reconnecting: new PendingReconnections(),
    pending: [],
    abort: new AbortController(),
    unpin: [],
    finished: Promise.withResolvers<void>(),
  }
}

/** Resolves when the campaign has ended. Rejects when `signal` aborts or the requester stops. */
export async function untilFinished({ finished }: Campaign, signal?: AbortSignal): Promise<void> {
  const aborted = Promise.withResolvers<never>()
  const onAbort = (): void => aborted.reject(signal?.reason)
  signal?.addEventListener('abort', onAbort, { once: true })
  try {
    await Promise.race([finished.promise, aborted.promise])
  } finally {
    signal?.removeEventListener('abort', onAbort)
  }
}

/** Reads the input of a task, or opens a large one. Throws if it is no longer stored. */
export async function openInput(
  { journal, blocks }: { readonly journal: Journal; readonly blocks: BlockStore },
  { signed, inputs }: Campaign,
  task: number,
): Promise<ExecutionInput> {
  const digest = inputs[task] as Digest
  const bytes = (await blocks.sizeOf(digest)) ?? 0
  if (bytes >= MIN_SPOOLED_BYTES)
    return openStoredInput(digest, bytes, (...range) => blocks.readRange(digest, ...range))
  const input = journal.blob(signed.id, digest) ?? (await blocks.get(digest))
  if (input === undefined) throw new Error('the input is no longer stored')
  return input
}

/** Opens the campaign's shared data, if any, and returns it as the `shared` field of an execution request. */
export async function openCampaignSharedData(
  blocks: BlockStore,
  { signed }: Campaign,
): Promise<Pick<ExecutionRequest, 'shared'>> {
  const image = sharedImageOf(signed.manifest)
  return image === undefined ? {} : { shared: await openImage(blocks, image) }
}

/** Encodes the input list block: the 32-byte digests in order. */
export function encodeInputList(inputs: readonly Digest[]): Uint8Array {
  return fromHex(inputs.join(''))
}

export function decodeInputList(bytes: Uint8Array): Digest[] {
  const out: Digest[] = []
  for (let at = 0; at < bytes.byteLength; at += 32) out.push(toHex(bytes.subarray(at, at + 32)) as Digest)
  return out
}
