import { assertConsentCoversWork, type TokenVerifier } from '@askee/consent'
import {
  AskeeError,
  type CampaignId,
  type Clock,
  decode,
  digestOf,
  encode,
  errorCode,
  type LeaseId,
  type Mesh,
  type NodeId,
  type Random,
  type Timestamp,
} from '@askee/core'
import type { Router } from '@askee/routing'
import { recordContact, recordFrozenLeases, recordHeartbeat } from '../coordinator/liveness.ts'
import { canEvictNode } from '../coordinator/pool.ts'
import type { OfferRefusal } from '../coordinator/volunteers.ts'
import { CHALLENGE_BYTES, verifySoftwareClaims } from '../protocol/claims.ts'
import { type PubliclyVerifiableCommitment, verifyCommitment } from '../protocol/documents.ts'
import {
  ALLOWS_TRUST_REPORTS_FLAG,
  knownFeatures,
  missingFeatures,
  PROTOCOL_FEATURES,
  type ProtocolFeature,
} from '../protocol/features.ts'
import { baseManifestOf, isFromFuture, requiredFeatures } from '../protocol/manifest.ts'
import {
  type CommitmentMessage,
  commitmentMessageSchema,
  heartbeatSchema,
  type OfferWithFeatures,
  offerSchema,
  offerWithFeaturesSchema,
  pausedNoticeSchema,
} from '../protocol/messages.ts'
import { COMPUTE_PROTOCOL_IDS, MAX_MESSAGE_BYTES, PROTOCOL_LIMITS } from '../protocol/names.ts'
import { getRequiredConsentLimits } from '../protocol/task-limits.ts'
import type { Campaign } from './campaign.ts'
import type { CoordinatorLoop } from './loop.ts'
import type { ReputationSource } from './reputation.ts'

/** Called with the consent of each accepted offer. `conduct` is `told` if the volunteer allows reports on its reliability. */
export type ConsentListener = (
  node: NodeId,
  agreed: { readonly consent: string; readonly expires: Timestamp; readonly conduct: 'told' | 'kept' },
) => void

export interface RequesterHandlerComponents {
  readonly mesh: Mesh
  readonly clock: Clock
  readonly verifyToken: TokenVerifier
  readonly reputation: ReputationSource
  readonly mayWork: (node: NodeId) => boolean
  readonly onConsent: ConsentListener
  readonly loop: CoordinatorLoop
  readonly routes: Pick<Router, 'met'>
  readonly find: (id: CampaignId) => Campaign | undefined
  readonly maxNodes: number
  readonly random: Random
  /** This node's Askee version. In campaigns that require software claims, nodes with an older version get no work. */
  readonly version: string
  /** Whether the node has registered for any of this requester's campaigns. */
  readonly isRegistered: (node: NodeId) => boolean
}

/** Registers the handlers for workers' messages. The returned function unregisters them. */
export function registerRequesterHandlers(components: RequesterHandlerComponents): () => void {
  const { mesh } = components
  const closers = [
    mesh.handle(COMPUTE_PROTOCOL_IDS.offer, PROTOCOL_LIMITS.offer, async ({ from, body }) => {
      const offer = decode(body, offerSchema, PROTOCOL_LIMITS.offer.maxRequestBytes)
      await handleOffer(components, from, { ...offer, features: [] })
      return encode({})
    }),
    mesh.handle(COMPUTE_PROTOCOL_IDS.featuredOffer, PROTOCOL_LIMITS.featuredOffer, async ({ from, body }) => {
      const { maxRequestBytes } = PROTOCOL_LIMITS.featuredOffer
      await handleOffer(components, from, decode(body, offerWithFeaturesSchema, maxRequestBytes))
      return encode({ features: [...PROTOCOL_FEATURES] })
    }),
    mesh.handle(COMPUTE_PROTOCOL_IDS.paused, PROTOCOL_LIMITS.paused, async ({ from, body }) => {
      const notice = decode(body, pausedNoticeSchema, PROTOCOL_LIMITS.paused.maxRequestBytes)
      const { turnedAway } = running(components, notice.campaign)
      await components.verifyToken(notice.token, { subject: from, audience: mesh.self })
      if (turnedAway.size < components.maxNodes) turnedAway.set(from, 'paused')
      return encode({})
    }),
    mesh.handle(COMPUTE_PROTOCOL_IDS.commit, PROTOCOL_LIMITS.commit, ({ from, body }) =>
      handleCommit(components, from, body),
    ),
    mesh.handle(COMPUTE_PROTOCOL_IDS.heartbeat, PROTOCOL_LIMITS.heartbeat, async ({ from, body }) =>
      handleHeartbeat(components, from, body),
    ),
    mesh.handle(COMPUTE_PROTOCOL_IDS.frozen, PROTOCOL_LIMITS.frozen, async ({ from, body }) =>
      handleFrozen(components, from, body),
    ),
  ]
  return () => {
    for (const close of closers) close()
  }
}

function running(components: RequesterHandlerComponents, id: CampaignId): Campaign {
  const campaign = components.find(id)
  if (campaign === undefined)
    throw new AskeeError('compute/unknown-campaign', `no campaign ${id} is run here`)
  if (campaign.state.phase !== 'running') {
    throw new AskeeError('compute/finished', `the campaign ${id} is ${campaign.state.phase}`)
  }
  return campaign
}

/** Validates a node's offer and consent, and registers the node for the campaign (CMP-10). */
async function handleOffer(
  components: RequesterHandlerComponents,
  from: NodeId,
  offer: Omit<OfferWithFeatures, 'v'>,
): Promise<void> {
  const campaign = running(components, offer.campaign)
  const { manifest } = offer.features.includes('long-tasks')
    ? campaign.signed
    : baseManifestOf(campaign.signed)
  const required = getRequiredConsentLimits(manifest)
  if (isFromFuture(manifest, components.clock.now())) {
    throw new AskeeError('compute/future', 'the campaign was created in the future: a clock was set back')
  }
  if (offer.capabilities.memoryBytes < required.memoryBytes) {
    throw new AskeeError('compute/capability', 'the node has less memory than a task needs')
  }
  const missing = missingFeatures(requiredFeatures(manifest), offer.features)
  if (missing.length > 0) {
    throw new AskeeError(
      'compute/needs',
      `the node lacks features that the tasks need: ${missing.join(', ')}`,
    )
  }
  const known = campaign.state.nodes[from]
  if (known?.accused) throw new AskeeError('compute/excluded', 'the node was proven wrong in this campaign')
  if (!components.mayWork(from)) {
    throw new AskeeError('compute/quarantined', 'the node is in quarantine and gets no new work')
  }
  const checkCapacity = (): NodeId | null =>
    Object.hasOwn(campaign.state.nodes, from) ? null : nodeToEvict(campaign, components.maxNodes)
  checkCapacity()
  const claims = await components.verifyToken(offer.token, {
    subject: from,
    audience: components.mesh.self,
  })
  assertConsentCoversWork(claims, {
    requester: components.mesh.self,
    kind: manifest.kind,
    purpose: manifest.purpose,
    ...required,
    // The volunteer checks the requester's reputation itself.
    requesterReputation: 1,
  })
  const reputation = components.reputation.of(from)
  const turnedAway = (why: OfferRefusal): void => {
    if (campaign.turnedAway.size < components.maxNodes) campaign.turnedAway.set(from, why)
  }
  if (reputation < manifest.minReputation) {
    turnedAway('disreputable')
    throw new AskeeError(
      'compute/reputation',
      `the campaign needs a reputation of ${manifest.minReputation}; the node has ${reputation.toFixed(3)}`,
    )
  }
  if (campaign.state.config.claims === true) {
    await assertSoftware(components, from, offer).catch((error: unknown) => {
      if (errorCode(error) === 'compute/claims') turnedAway('unattested')
      throw error
    })
  }
  campaign.turnedAway.delete(from)
  const { id: consent, expires } = claims
  const conduct = offer.features.includes(ALLOWS_TRUST_REPORTS_FLAG) ? 'told' : 'kept'
  // Check again: another offer may have reached the node limit meanwhile.
  const replaces = checkCapacity()
  components.onConsent(from, { consent, expires, conduct })
  recordContact(campaign.liveness, from, components.clock.monotonic())
  const failures = components.routes.met(from, claims.grantor)
  await components.loop.feed(campaign, {
    type: 'offered',
    now: components.clock.now(),
    node: from,
    consent: claims.id,
    consentExpires: claims.expires,
    operator: claims.grantor,
    reputation,
    engine: offer.capabilities.engine,
    slots: offer.capabilities.slots,
    queue: offer.capabilities.queue,
    features: knownFeatures(offer.features),
    ...(failures && { failures }),
    replaces,
  })
}

/**
 * UPD-2: requests and verifies the node's signed software claims.
 * @throws AskeeError `compute/claims`
 */
async function assertSoftware(
  { mesh, random, version }: RequesterHandlerComponents,
  from: NodeId,
  { features, capabilities }: Pick<OfferWithFeatures, 'features' | 'capabilities'>,
): Promise<void> {
  if (!features.includes('claims' satisfies ProtocolFeature)) {
    throw new AskeeError('compute/claims', 'the node is too old to report its software')
  }
  const challenge = random.bytes(CHALLENGE_BYTES)
  const { maxResponseBytes } = PROTOCOL_LIMITS.claims
  const question = encode({ v: 1, challenge })
  const claims = await mesh.request(from, COMPUTE_PROTOCOL_IDS.claims, question, { maxResponseBytes })
  verifySoftwareClaims(claims, from, { challenge, version, offered: capabilities })
}

/**
 * The node to evict so that another can register, or null while the campaign is below its node limit.
 * @throws AskeeError `compute/enough-nodes`
 */
function nodeToEvict({ state }: Campaign, maxNodes: number): NodeId | null {
  const nodes = Object.values(state.nodes)
  if (nodes.length < maxNodes) return null
  const gone = nodes.find(canEvictNode)
  if (gone !== undefined) return gone.id
  throw new AskeeError('compute/enough-nodes', `${maxNodes} nodes work for this campaign already`)
}

/** Handles a worker's commitments. They are acknowledged only once they are on disk, so that a restart cannot lose them. */
async function handleCommit(
  components: RequesterHandlerComponents,
  from: NodeId,
  body: Uint8Array,
): Promise<Uint8Array> {
  assertKnown(components, from)
  const message = decode(body, commitmentMessageSchema, MAX_MESSAGE_BYTES)
  const campaign = components.find(message.campaign)
  if (campaign !== undefined) assertRegistered(campaign, from)
  if (campaign?.state.phase !== 'running') return encode({ drop: leasesToDrop(message, from, campaign) })
  const now = components.clock.now()
  const waits: Promise<void>[] = []
  const named: LeaseId[] = []
  if (message.failed.length > 0) {
    const losses = message.failed.map(({ lease, code }) => ({ lease, node: from, reason: code }))
    waits.push(components.loop.feed(campaign, { type: 'lost', now, losses }))
  }
  if (message.document !== null) {
    const { value } = verifyCommitment(message.document, from)
    if (value.campaign !== message.campaign) {
      throw new AskeeError('compute/campaign', 'the commitment is for another campaign')
    }
    if (value.v === 2) assertCommitmentMatches(campaign, value)
    named.push(...value.commitments.map(({ lease }) => lease))
    waits.push(
      components.loop.feed(
        campaign,
        {
          type: 'committed',
          now,
          node: from,
          document: digestOf(message.document),
          commits: value.commitments,
        },
        { documents: [{ kind: 'commitment', bytes: message.document }] },
      ),
    )
  }
  await Promise.all(waits)
  return encode({ drop: leasesNotHeld(campaign, from, named) })
}

/**
 * Throws unless a commitment names the campaign's deadline and its tasks' inputs. These fields are needed to prove later that a
 * node broke its commitment.
 */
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
  return [...failed, ...(campaign === undefined ? committed : leasesNotHeld(campaign, from, committed))]
}

function handleHeartbeat(components: RequesterHandlerComponents, from: NodeId, body: Uint8Array): Uint8Array {
  assertKnown(components, from)
  const message = decode(body, heartbeatSchema, MAX_MESSAGE_BYTES)
  const drop: LeaseId[] = []
  for (const { campaign: id, leases } of message.campaigns) {
    const campaign = components.find(id)
    if (campaign === undefined) drop.push(...leases)
    else {
      recordHeartbeat(campaign.liveness, from, leases, components.clock.monotonic())
      const back = leases.filter((lease) => campaign.state.leases.get(lease)?.away)
      if (back.length > 0) {
        components.loop.post(campaign, {
          type: 'returned',
          now: components.clock.now(),
          node: from,
          leases: back,
        })
      }
      drop.push(...leasesNotHeld(campaign, from, leases))
    }
  }
  return encode({ drop })
}

/**
 * Handles a worker's notice that its tasks are frozen. Other nodes may take the tasks over, but the worker's result still
 * counts if it arrives before the decision.
 */
function handleFrozen(components: RequesterHandlerComponents, from: NodeId, body: Uint8Array): Uint8Array {
  assertKnown(components, from)
  const message = decode(body, heartbeatSchema, MAX_MESSAGE_BYTES)
  const drop: LeaseId[] = []
  for (const { campaign: id, leases } of message.campaigns) {
    const campaign = components.find(id)
    if (campaign === undefined) {
      drop.push(...leases)
      continue
    }
    recordFrozenLeases(campaign.liveness, from, leases, components.clock.monotonic())
    const losses = leases
      .filter((lease) => campaign.state.leases.get(lease)?.away !== true)
      .map((lease) => ({ lease, node: from, reason: 'frozen' }))
    if (losses.length > 0)
      components.loop.post(campaign, { type: 'lost', now: components.clock.now(), losses })
    drop.push(...leasesNotHeld(campaign, from, leases))
  }
  return encode({ drop })
}

/** Throws if the sender has not registered. Called before decoding a message, which may be up to 1 MiB long (NET-5). */
function assertKnown({ isRegistered }: RequesterHandlerComponents, from: NodeId): void {
  if (!isRegistered(from)) {
    throw new AskeeError('compute/not-registered', `${from} has not offered itself for any campaign`)
  }
}

function assertRegistered(campaign: Campaign, from: NodeId): void {
  if (!Object.hasOwn(campaign.state.nodes, from)) {
    throw new AskeeError('compute/not-registered', `${from} has not offered itself for this campaign`)
  }
}

/** Returns the given leases that the sender does not hold. A lease with an undelivered settlement counts as held. */
function leasesNotHeld(campaign: Campaign, from: NodeId, leases: readonly LeaseId[]): LeaseId[] {
  const { state } = campaign
  return leases.filter(
    (lease) => state.leases.get(lease)?.node !== from && state.unsettled[lease]?.node !== from,
  )
}
