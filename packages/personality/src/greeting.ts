import {
  AskeeError,
  type AuditSink,
  type Clock,
  decode,
  encode,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  type Startable,
  type Timestamp,
} from '@askee/core'
import { z } from 'zod'
import { MAX_ANNOUNCEMENT_BYTES, type PersonalityAnnouncement, verifyAnnouncement } from './announcement.ts'
import type { PartnerInteractionReport } from './recovery.ts'
import {
  computePartnerTrust,
  countInteractions,
  type PartnerRelationship,
  rebuildRelationship,
} from './relationship.ts'
import type { RelationshipStore } from './relationships.ts'

const GREET: ProtocolName = '/askee/personality/greet/1'
const MAX_BYTES = 2048
export const GREETING_LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_BYTES,
  maxResponseBytes: MAX_BYTES,
  ratePerSecond: 0.1,
  burst: 5,
  concurrency: 1,
}
/** This agent shares its record of a partner with that partner only if the trust in the partner (0 to 1) exceeds this value. */
const MIN_TRUST = 0.5
/** In this period, the audit log records at most one refusal to share a record per partner, and `MAX_REFUSALS` in all. */
const REFUSAL_PERIOD: Milliseconds = 3_600_000
const MAX_REFUSALS = 100

const count = z.number().int().min(0)
export const announcementField = z
  .instanceof(Uint8Array)
  .refine((bytes) => bytes.byteLength <= MAX_ANNOUNCEMENT_BYTES)
export const requestSchema = z.strictObject({ v: z.literal(1), announcement: announcementField })
export const responseSchema = z.strictObject({
  v: z.literal(1),
  announcement: announcementField,
  /** The responder's record of the greeting node, with an announcement that the latter signed earlier as proof that they met. */
  known: z.strictObject({ since: count, interactions: count, announcement: announcementField }).nullable(),
  /** The responder's behavior summary. It is sent only to requesters that the responder works for. */
  behavior: z.strictObject({ interactions: count, patience: z.number().min(0).max(1) }).nullable(),
})

/** The only data about this agent's behavior that a requester may see. */
export interface BehaviorSummary {
  /** Number of interactions with all partners in the last 30 seconds. */
  readonly interactions: number
  /** The patience trait, in steps of 0.25. */
  readonly patience: number
}

export interface PartnerGreeterComponents {
  readonly mesh: Pick<Mesh, 'request' | 'handle'>
  readonly relationships: RelationshipStore
  /** Signs this personality's current announcement for a partner. */
  readonly announcement: (to: NodeId) => Uint8Array
  /** Returns the behavior summary for a node, or null if the user has not allowed that node to see it. */
  readonly behaviorFor: (node: NodeId) => BehaviorSummary | null
  /** Whether the user allows this agent to answer a greeting. */
  readonly mayAnswer: (isPartner: boolean) => boolean
  readonly audit: AuditSink
  readonly clock: Clock
}

/** What a partner remembers of this agent's personality. */
export interface PartnerReportedRelationship extends PartnerInteractionReport {
  readonly since: Timestamp
  /** This personality's creation time, from an earlier announcement that the partner showed. Null without a valid one. */
  readonly birth: Timestamp | null
}

/** A partner's response to a greeting. */
export interface GreetingResult {
  /** Null if the partner has no record of this personality, or withholds it. */
  readonly known: PartnerReportedRelationship | null
  readonly behavior: BehaviorSummary | null
}

/** Exchanges announcements with partners, so that they recognize a personality even after a restore. */
export interface PartnerGreeter extends Startable {
  /**
   * Introduces this agent to a partner. If this agent has lost its record of the partner, the partner's reply restores it.
   * @throws AskeeError `mesh/*`, `codec/*`, `signature/*`
   */
  greet(partner: NodeId): Promise<GreetingResult>
}

export function createPartnerGreeter(components: PartnerGreeterComponents): PartnerGreeter {
  const { mesh, relationships, audit, clock } = components
  const refused = new Map<NodeId, Milliseconds>()
  let unregister = (): void => {}

  const writeRefusal = async (partner: NodeId): Promise<void> => {
    const now = clock.monotonic()
    for (const [node, at] of refused) if (now - at >= REFUSAL_PERIOD) refused.delete(node)
    if (refused.has(partner) || refused.size >= MAX_REFUSALS) return
    refused.set(partner, now)
    const content = { asked: 'relationship' }
    await audit.append({ action: 'personality.asked', subject: partner, outcome: 'refused', content })
  }
  /** Returns the record of a partner as it was before this greeting, or null if there is none or it is withheld. */
  const recordFor = async (partner: NodeId, earlier: PartnerRelationship | undefined): Promise<unknown> => {
    if (earlier?.announcement == null) return null
    if (computePartnerTrust(earlier, clock.now()) > MIN_TRUST) {
      const { since, announcement: signed } = earlier
      return { since, interactions: countInteractions(earlier), announcement: signed }
    }
    await writeRefusal(partner)
    return null
  }
  return {
    async start() {
      unregister = mesh.handle(GREET, GREETING_LIMITS, async ({ from, body }) => {
        const announced = verifyAnnouncementFrom(from, decode(body, requestSchema, MAX_BYTES).announcement)
        const earlier = relationships.of(announced.personality)
        if (!components.mayAnswer((earlier ?? relationships.get(from)) !== undefined))
          throw new AskeeError('personality/silent', 'this agent does not tell you who it is')
        relationships.recognise(announced)
        return encode({
          v: 1,
          announcement: components.announcement(from),
          known: await recordFor(from, earlier),
          behavior: components.behaviorFor(from),
        })
      })
    },
    async stop() {
      unregister()
    },
    async greet(partner) {
      const own = components.announcement(partner)
      const request = encode({ v: 1, announcement: own })
      const response = await mesh.request(partner, GREET, request, { maxResponseBytes: MAX_BYTES })
      const { announcement: theirs, known, behavior } = decode(response, responseSchema, MAX_BYTES)
      const announced = verifyAnnouncementFrom(partner, theirs)
      if (known === null) {
        relationships.recognise(announced)
        return { known, behavior }
      }
      const shown = verifyAnnouncement(known.announcement)
      const isProven = isEarlierAnnouncement(shown, verifyAnnouncement(own))
      const { since, interactions } = known
      if (isProven) relationships.recall(rebuildRelationship(partner, since, interactions, clock.now()))
      relationships.recognise(announced)
      const birth = isProven ? shown.birth : null
      return { known: { partner, since, interactions, isProven, birth }, behavior }
    },
  }
}

function verifyAnnouncementFrom(sender: NodeId, bytes: Uint8Array): PersonalityAnnouncement {
  const announced = verifyAnnouncement(bytes)
  if (announced.node === sender) return announced
  throw new AskeeError('personality/foreign', `${sender} sent the announcement of ${announced.node}`)
}

/** Whether this personality signed `shown` before it moved to this node, and addressed it to the same partner as `own`. */
function isEarlierAnnouncement(shown: PersonalityAnnouncement, own: PersonalityAnnouncement): boolean {
  return shown.personality === own.personality && shown.to === own.to && shown.since < own.since
}
