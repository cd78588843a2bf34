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
import { type Announcement, MAX_ANNOUNCEMENT_BYTES, verifyAnnouncement } from './announcement.ts'
import type { Observation } from './recovery.ts'
import { interactionsOf, type Relationship, recalled, trustOf } from './relationship.ts'
import type { Relationships } from './relationships.ts'

const GREET: ProtocolName = '/askee/personality/greet/1'
const MAX_BYTES = 2048
const LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_BYTES,
  maxResponseBytes: MAX_BYTES,
  ratePerSecond: 0.1,
  burst: 5,
  concurrency: 1,
}
/** A partner sees what is known of it only above this. */
const LEAST_TRUST = 0.5
/** A refusal is written down once in so long for each partner, and for so many of them. */
const REFUSAL_PERIOD: Milliseconds = 3_600_000
const MAX_REFUSALS = 100

const announcement = z.instanceof(Uint8Array).refine((bytes) => bytes.byteLength <= MAX_ANNOUNCEMENT_BYTES)
const requestSchema = z.strictObject({ v: z.literal(1), announcement })
const answerSchema = z.strictObject({
  v: z.literal(1),
  announcement,
  /** What the one who answers remembers of the one who greets. */
  known: z
    .strictObject({
      since: z.number().int().min(0),
      interactions: z.number().int().min(0),
      /** As the greeter had once signed it. */
      announcement,
    })
    .nullable(),
  /** Only for who has it work. */
  behavior: z
    .strictObject({
      interactions: z.number().int().min(0),
      patience: z.number().min(0).max(1),
    })
    .nullable(),
})

/** All that a coordinator sees of how an agent behaves. */
export interface LimitedBehavior {
  /** With everybody, in the last half minute. */
  readonly interactions: number
  /** In quarters. */
  readonly patience: number
}

export interface GreetingComponents {
  readonly mesh: Pick<Mesh, 'request' | 'handle'>
  readonly relationships: Relationships
  /** What this personality says of itself now, to a partner. */
  readonly announcement: (to: NodeId) => Uint8Array
  /** Null where the owner did not allow this node to see it. */
  readonly behaviorFor: (node: NodeId) => LimitedBehavior | null
  /** Whether the owner lets this agent speak of itself. */
  readonly mayAnswer: (isPartner: boolean) => boolean
  readonly audit: AuditSink
  readonly clock: Clock
}

/** What a partner remembers of this personality. */
export interface Remembered extends Observation {
  readonly since: Timestamp
  /** When it was born, as it had once told the partner; null where nothing is proven. */
  readonly birth: Timestamp | null
}

/** What a partner said when it was greeted. */
export interface Greeted {
  /** Null where it knows nothing of this personality, or does not say. */
  readonly known: Remembered | null
  readonly behavior: LimitedBehavior | null
}

/** How two personalities come to know each other, and how one that was lost is known again. */
export interface Greeting extends Startable {
  /**
   * Says who this agent is. What the partner remembers of it comes back into the relationships where it was lost.
   * @throws AskeeError `mesh/*`, `codec/*`, `signature/*`
   */
  greet(partner: NodeId): Promise<Greeted>
}

export function createGreeting(components: GreetingComponents): Greeting {
  const { mesh, relationships, audit, clock } = components
  const refused = new Map<NodeId, Milliseconds>()
  let end = (): void => {}

  const writeRefusal = async (partner: NodeId): Promise<void> => {
    const now = clock.monotonic()
    for (const [node, at] of refused) if (now - at >= REFUSAL_PERIOD) refused.delete(node)
    if (refused.has(partner) || refused.size >= MAX_REFUSALS) return
    refused.set(partner, now)
    const content = { asked: 'relationship' }
    await audit.append({ action: 'personality.asked', subject: partner, outcome: 'refused', content })
  }
  /** @param earlier what is known, from before the greeting */
  const toldOf = async (partner: NodeId, earlier: Relationship | undefined): Promise<unknown> => {
    if (earlier?.announcement == null) return null
    if (trustOf(earlier, clock.now()) > LEAST_TRUST) {
      const { since, announcement: signed } = earlier
      return { since, interactions: interactionsOf(earlier), announcement: signed }
    }
    await writeRefusal(partner)
    return null
  }
  return {
    async start() {
      end = mesh.handle(GREET, LIMITS, async ({ from, body }) => {
        const said = verifyAnnouncement(decode(body, requestSchema, MAX_BYTES).announcement)
        if (said.node !== from)
          throw new AskeeError('personality/foreign', `${from} sent the announcement of ${said.node}`)
        const earlier = relationships.of(said.personality)
        if (!components.mayAnswer((earlier ?? relationships.get(from)) !== undefined))
          throw new AskeeError('personality/silent', 'this agent does not tell you who it is')
        relationships.recognise(said)
        return encode({
          v: 1,
          announcement: components.announcement(from),
          known: await toldOf(from, earlier),
          behavior: components.behaviorFor(from),
        })
      })
    },
    async stop() {
      end()
    },
    async greet(partner) {
      const own = components.announcement(partner)
      const answer = await mesh.request(partner, GREET, encode({ v: 1, announcement: own }), {
        maxResponseBytes: MAX_BYTES,
      })
      const { announcement: theirs, known, behavior } = decode(answer, answerSchema, MAX_BYTES)
      const said = verifyAnnouncement(theirs)
      if (said.node !== partner)
        throw new AskeeError('personality/foreign', `${partner} sent the announcement of ${said.node}`)
      if (known === null) {
        relationships.recognise(said)
        return { known, behavior }
      }
      const shown = verifyAnnouncement(known.announcement)
      const isProven = isOfBefore(shown, verifyAnnouncement(own))
      if (isProven) relationships.recall(recalled(partner, known.since, known.interactions, clock.now()))
      relationships.recognise(said)
      const { since, interactions } = known
      const birth = isProven ? shown.birth : null
      return { known: { partner, since, interactions, isProven, birth }, behavior }
    },
  }
}

/** The same personality said it to the same partner, before it came to this node. */
function isOfBefore(shown: Announcement, own: Announcement): boolean {
  return shown.personality === own.personality && shown.to === own.to && shown.since < own.since
}
