import { type PubliclyVerifiableCommitment, verifyCommitment } from '@askee/compute-protocol/documents'
import {
  ALLOWS_RECORDS_FLAG,
  ALLOWS_TRUST_REPORTS_FLAG,
  ALLOWS_ZONE_NOTICES_FLAG,
  knownFeatures,
  missingFeatures,
  OLDEST_PEER_VERSION,
  PROTOCOL_FEATURES,
  RECENT_RELEASE_FLAG,
} from '@askee/compute-protocol/features'
import { baseManifestOf, isFromFuture, requiredFeatures } from '@askee/compute-protocol/manifest'
import {
  type CommitmentMessage,
  commitmentMessageSchema,
  type Offer,
  offerSchema,
  pausedNoticeSchema,
} from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, MAX_MESSAGE_BYTES, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import { getRequiredConsentLimits } from '@askee/compute-protocol/task-limits'
import { assertConsentCoversWork } from '@askee/consent'
import {
  AskeeError,
  type CampaignId,
  decode,
  digestOf,
  encode,
  errorCode,
  type LeaseId,
  type Mesh,
  type NodeId,
} from '@askee/core'
import { assertAdmitted } from '../admission/campaign-access.ts'
import type { Campaign } from '../campaigns/campaign.ts'
import { type RequesterContext, toRefusal } from '../context.ts'
import { canEvictNode, countNodes } from '../coordinator/leases/pool.ts'
import type { OfferRefusal } from '../coordinator/leases/volunteers.ts'
import { allowAtLeast, recordContact } from '../coordinator/liveness.ts'
import type { NodeRecord } from '../coordinator/state/state.ts'
import { heartbeatIntervalOf, leasesNotHeld, registerHeartbeatHandlers } from './heartbeats.ts'
import { assertSoftware, isSupportedRelease } from './software.ts'

type HandlerContext = RequesterContext & Required<Pick<RequesterContext, 'reputation' | 'routes'>>

type Protocol = 'offer' | 'paused' | 'commit'

/** Refusals of an offer that have a wait reason of their own. */
const EXPLAINED_REFUSALS = ['compute/reputation', 'compute/claims', 'compute/excluded', 'compute/journal']

/** Registers the handlers for workers' messages, and returns the functions that unregister them. */
export function registerRequesterHandlers(ctx: HandlerContext): (() => void)[] {
  const { mesh } = ctx
  const handle = (name: Protocol, respond: (from: NodeId, body: Uint8Array) => Promise<Uint8Array>) =>
    mesh.handle(COMPUTE_PROTOCOL_IDS[name], PROTOCOL_LIMITS[name], ({ from, body }) => respond(from, body))
  return [
    handle('offer', async (from, body) => {
      await handleOffer(ctx, from, decode(body, offerSchema, PROTOCOL_LIMITS.offer.maxRequestBytes))
      return encode({ features: [...PROTOCOL_FEATURES, RECENT_RELEASE_FLAG] })
    }),
    handle('paused', async (from, body) => {
      const notice = decode(body, pausedNoticeSchema, PROTOCOL_LIMITS.paused.maxRequestBytes)
      const campaign = running(ctx, notice.campaign, from)
      await ctx.verifyToken(notice.token, { subject: from, audience: mesh.self })
      turnAway(ctx, campaign, from, 'paused')
      return encode({})
    }),
    handle('commit', (from, body) => handleCommit(ctx, from, body)),
    ...registerHeartbeatHandlers(ctx),
  ]
}

/**
 * Refuses offers until the returned function is called. If a starting requester lacked the protocol, a worker of 0.7.0 would
 * switch to an offer format that is no longer served, until it reconnects.
 */
export function postponeOffers(mesh: Mesh): () => void {
  return mesh.handle(COMPUTE_PROTOCOL_IDS.offer, PROTOCOL_LIMITS.offer, async () => {
    throw new AskeeError('compute/stopped', 'the requester has not started yet')
  })
}

function turnAway({ init }: HandlerContext, { turnedAway }: Campaign, node: NodeId, why: OfferRefusal): void {
  if (turnedAway.size < init.maxNodes) turnedAway.set(node, why)
}

/** Returns the campaign if it is running and admits the node. */
function running(ctx: HandlerContext, id: CampaignId, node: NodeId): Campaign {
  const campaign = ctx.find(id)
  if (campaign === undefined) throw new AskeeError('compute/unknown-campaign', `no job ${id} is run here`)
  assertAdmitted(ctx.admission, campaign, node)
  if (campaign.state.phase === 'running') return campaign
  throw new AskeeError('compute/finished', `the job ${id} is ${campaign.state.phase}`)
}

async function handleOffer(ctx: HandlerContext, from: NodeId, offer: Offer): Promise<void> {
  const campaign = running(ctx, offer.campaign, from)
  try {
    await acceptOffer(ctx, campaign, from, offer)
    campaign.problems.resolve(from, 'offer')
  } catch (cause) {
    const error = toRefusal(cause)
    const code = errorCode(error)
    if (code !== undefined && !EXPLAINED_REFUSALS.includes(code))
      campaign.problems.record(from, 'offer', code)
    throw error
  }
}

/** Validates a node's offer and consent, and registers the node for the campaign (CMP-10). */
async function acceptOffer(
  ctx: HandlerContext,
  campaign: Campaign,
  from: NodeId,
  offer: Offer,
): Promise<void> {
  const { mesh, clock } = ctx
  const { features, capabilities } = offer
  const { manifest } = campaign.signed
  const required = getRequiredConsentLimits(manifest)
  if (!(await isSupportedRelease(ctx, from, offer))) {
    // The node may have registered before this requester was updated.
    ctx.loop.post(campaign, { type: 'departed', now: clock.now(), node: from, reason: 'compute/needs' })
    // Every release that explains refusals asks its owner to update after this code.
    throw new AskeeError('compute/needs', `the computer needs Askee ${OLDEST_PEER_VERSION} or later`)
  }
  if (isFromFuture(manifest, clock.now()))
    throw new AskeeError('compute/future', 'the job was created in the future: a clock was set back')
  if (capabilities.memoryBytes < required.memoryBytes)
    throw new AskeeError('compute/capability', 'the computer has less memory than a task needs')
  const missing = missingFeatures(requiredFeatures(manifest), features)
  if (missing.length > 0)
    throw new AskeeError(
      'compute/needs',
      `the computer lacks features that the tasks need: ${missing.join(', ')}`,
    )
  const { predecessors } = ctx.admission.lineageOf(from)
  // A node inherits the accusations of its predecessors.
  const lineage = [...(predecessors ?? []), from]
  for (const node of lineage) {
    if (campaign.state.nodes[node]?.accused && wasReleased(ctx, campaign, from))
      await ctx.loop.feed(campaign, { type: 'readmitted', now: clock.now(), node })
  }
  if (lineage.some((node) => campaign.state.nodes[node]?.accused))
    throw new AskeeError('compute/excluded', 'the computer was proven wrong in this job')
  const isAuditable = campaign.state.config.referee !== undefined && ctx.notices?.onProbation.has(from)
  if (ctx.mayWork && !ctx.mayWork(from) && !isAuditable)
    throw new AskeeError('compute/quarantined', 'the computer is in quarantine and gets no new work')
  const checkCapacity = (): NodeId | null =>
    Object.hasOwn(campaign.state.nodes, from) ? null : nodeToEvict(campaign, ctx.init.maxNodes)
  checkCapacity()
  const claims = await ctx.verifyToken(offer.token, { subject: from, audience: mesh.self })
  const { kind, purpose, minReputation } = manifest
  assertConsentCoversWork(claims, {
    requester: mesh.self,
    kind,
    purpose,
    ...required,
    // The volunteer checks the requester's reputation itself.
    requesterReputation: 1,
  })
  const reputation = ctx.reputation.of(from)
  if (reputation < minReputation) {
    turnAway(ctx, campaign, from, 'disreputable')
    const text = `the job needs a reputation of ${minReputation}; the computer has ${reputation.toFixed(3)}`
    throw new AskeeError('compute/reputation', text)
  }
  const { minVersion } = campaign.state.config
  if (minVersion !== undefined) {
    await assertSoftware(ctx, from, offer, minVersion).catch((error: unknown) => {
      if (errorCode(error) === 'compute/claims') turnAway(ctx, campaign, from, 'unattested')
      throw error
    })
  }
  campaign.turnedAway.delete(from)
  const { id: consent, expires, grantor } = claims
  // A new consent may allow what the earlier one refused.
  if (campaign.state.nodes[from]?.consent !== consent) campaign.problems.resolve(from, 'task')
  const conduct = features.includes(ALLOWS_TRUST_REPORTS_FLAG) ? 'told' : 'kept'
  // Check again: meanwhile the node may have been removed, or another offer may have reached the node limit.
  assertAdmitted(ctx.admission, campaign, from)
  const replaces = checkCapacity()
  ctx.onConsent?.(from, {
    consent,
    expires,
    conduct,
    allowsNotices: features.includes(ALLOWS_ZONE_NOTICES_FLAG),
  })
  ctx.attributions.setMayShowId(from, features.includes(ALLOWS_RECORDS_FLAG))
  recordContact(campaign.liveness, from, clock.monotonic())
  // In a large pool, even the first heartbeat may be delayed.
  allowAtLeast(campaign.liveness, from, heartbeatIntervalOf(campaign, from, clock.now()))
  const site = ctx.admission.siteOf(from)
  const host = ctx.admission.hostOf(from)
  const failures = ctx.routes.met(from, site ?? grantor)
  await ctx.loop.feed(campaign, {
    type: 'offered',
    now: clock.now(),
    node: from,
    consent,
    consentExpires: expires,
    operator: site ?? grantor,
    ...(site && { site }),
    ...(host && { host }),
    reputation,
    engine: capabilities.engine,
    slots: capabilities.slots,
    queue: capabilities.queue,
    features: knownFeatures(features),
    ...(failures && { failures }),
    ...(predecessors && { predecessors }),
    replaces,
  })
}

/** Whether the node may work, and an exclusion of it has ended during the campaign. */
function wasReleased({ restrictions }: HandlerContext, { submitted }: Campaign, node: NodeId): boolean {
  const state = restrictions?.standing(node)
  return state?.until === null && (state.releasedAt ?? Number.NEGATIVE_INFINITY) >= submitted
}

/** The node to evict so that another can register, or null below the node limit. Throws if no node can be evicted. */
function nodeToEvict({ state }: Campaign, maxNodes: number): NodeId | null {
  if (countNodes(state) < maxNodes) return null
  const gone = state.absent.values().find((id) => canEvictNode(state.nodes[id] as NodeRecord))
  if (gone !== undefined) return gone
  throw new AskeeError('compute/enough-nodes', `${maxNodes} computers work for this job already`)
}

/** Handles a worker's commitments. They are acknowledged only once they are on disk, so that a restart cannot lose them. */
async function handleCommit(ctx: HandlerContext, from: NodeId, body: Uint8Array): Promise<Uint8Array> {
  assertKnown(ctx, from)
  const message = decode(body, commitmentMessageSchema, MAX_MESSAGE_BYTES)
  const campaign = ctx.find(message.campaign)
  if (campaign !== undefined && !Object.hasOwn(campaign.state.nodes, from))
    throw new AskeeError('compute/not-registered', `${from} has not offered itself for this job`)
  if (campaign?.state.phase !== 'running') return encode({ drop: leasesToDrop(message, from, campaign) })
  const now = ctx.clock.now()
  const waits: Promise<void>[] = []
  const named: LeaseId[] = []
  const losses = message.failed.map(({ lease, code }) => ({ lease, node: from, reason: code }))
  if (losses.length > 0) waits.push(ctx.loop.feed(campaign, { type: 'lost', now, losses }))
  const { document: bytes } = message
  if (bytes !== null) {
    const { value } = verifyCommitment(bytes, from)
    if (value.campaign !== message.campaign)
      throw new AskeeError('compute/campaign', 'the commitment is for another job')
    if (value.v === 2) assertCommitmentMatches(campaign, value)
    const commits = value.commitments
    campaign.problems.resolve(from, 'task')
    named.push(...commits.map(({ lease }) => lease))
    const roundTrip = campaign.roundTrips.get(from) ?? 0
    const event = {
      type: 'committed',
      now,
      node: from,
      document: digestOf(bytes),
      commits,
      roundTrip,
    } as const
    waits.push(ctx.loop.feed(campaign, event, { documents: [{ kind: 'commitment', bytes }] }))
  }
  await Promise.all(waits)
  return encode({ drop: leasesNotHeld(campaign, from, named) })
}

/** Throws if a commitment names the wrong deadline or input. Such a commitment would be useless as evidence against its node. */
function assertCommitmentMatches(
  { state, signed, inputs }: Campaign,
  { deadline, commitments }: PubliclyVerifiableCommitment,
): void {
  const isTrue = commitments.every(({ lease: id, input }) => {
    const lease = state.leases.get(id)
    return lease === undefined || inputs[lease.task] === input
  })
  if (isTrue && deadline === baseManifestOf(signed).manifest.deadline) return
  throw new AskeeError('compute/campaign', 'the commitment names another deadline or input than its task has')
}

/** Given a commit message for an ended or unknown campaign, returns the leases that the worker should drop. */
function leasesToDrop(message: CommitmentMessage, from: NodeId, campaign: Campaign | undefined): LeaseId[] {
  const failed = message.failed.map(({ lease }) => lease)
  if (message.document === null) return failed
  const { commitments } = verifyCommitment(message.document, from).value
  const committed = commitments.map(({ lease }) => lease)
  return [...failed, ...leasesNotHeld(campaign, from, committed)]
}

/** Throws if the sender has not registered. Called before decoding a message, which may be up to 1 MiB long (NET-5). */
function assertKnown({ isRegistered }: HandlerContext, from: NodeId): void {
  if (!isRegistered(from))
    throw new AskeeError('compute/not-registered', `${from} has not offered itself for any job`)
}
