import { hkdfSync } from 'node:crypto'
import { AskeeError, bytesEqual, type Clock, type Milliseconds, type Random } from '@askee/core'
import {
  type EncodingContext,
  FRAME_KINDS,
  type FrameContent,
  type FrameMetadata,
  type MessageEncoding,
  PLAIN_ENCODING,
} from '@askee/keys'
import {
  alarmThreshold,
  type MarkerVerificationResult,
  updateCumulativeSuspicion,
  verifyMessageMarkers,
} from './evidence.ts'
import {
  type AlarmCause,
  CLONE_DETECTION_TOKEN_BYTES,
  discardPairSecret,
  mayReplaceSilentPartner,
  PAIR_SECRET_BYTES,
  type PartnerMarkerState,
  partnershipPhase,
} from './partner.ts'
import { deriveInitialRatchetKey, MarkerKeyRatchet } from './ratchet.ts'
import { decodeMessageSections, encodeMessageSections } from './sections.ts'
import { deriveMessageStyle, type MarkerMode } from './style.ts'
import type { MarkerTraits } from './traits.ts'

/** The node and partner state that a session's codec needs. */
export interface MarkerCodecComponents {
  readonly partner: PartnerMarkerState
  /** Whether this node, rather than its partner, generates the shared secret. */
  readonly makesSecret: boolean
  /** Whether the peer is a known peer: one that this node works with. This node stores state only for known peers. */
  readonly isKnown: () => boolean
  readonly manner: () => MarkerTraits
  readonly clock: Clock
  readonly random: Random
  /** Evidence shared by all sessions with this partner. */
  readonly shared: PartnerSuspicion
  /** Whether this node recently detected an impostor of any of its partners. */
  readonly isAttacked: () => boolean
  /** Called when the partner's persistent state changes. */
  readonly changed: () => void
  /** Called for each outgoing message whose markers derive from the secret that the partners share. */
  readonly marked: () => void
  /** Called for each verified message, with the time that verification took. */
  readonly verified: (verification: MarkerVerificationResult, took: Milliseconds) => void
  /** Called for each message received from a partner. */
  readonly received: (type: string, isRefusal: boolean) => void
  /** Called when an impostor is detected. It may throw to end the session. */
  readonly alarm: (cause: AlarmCause) => void
}

/** In-memory evidence about one partner, across its sessions. */
export interface PartnerSuspicion {
  /**
   * The highest sum of impostor evidence in any of the partner's sessions. An impostor thus cannot reset the sum by opening a
   * new session.
   */
  suspicion: number
  suspectedAt: Milliseconds
  /** The time and cause of the last logged alarm. */
  lastLogged: { readonly at: Milliseconds; readonly cause: AlarmCause } | undefined
  /** When a message last raised an alarm. */
  alarmedAt: Milliseconds
  /** When the partner last presented an unexpected session token, which is a sign of a cloned node. */
  forkedAt: Milliseconds
  /** The two session tokens accepted in each conversation: the next one, and the previous one in case a response was lost. */
  readonly expectedTokens: Map<string, readonly [Uint8Array, Uint8Array]>
}

/** How many sequence numbers a message may arrive out of order. No conversation accepts a message that is later than that. */
const REORDER_WINDOW = 1024
/** Maximum gap in sequence numbers. Deriving the keys for a larger gap would take too long. */
const MAX_SEQUENCE_GAP = 4096
const SUSPICION_LIFETIME: Milliseconds = 86_400_000
/** Session key renewal interval while this node is under attack. */
const ATTACKED_RENEWAL: Milliseconds = 300_000
/** The verification result for a message that lacks the markers that it should have. */
const UNMARKED: MarkerVerificationResult = { score: 0, evidence: 3 }
const EMPTY = new Uint8Array(0)

/**
 * A session's message codec. It writes the markers that derive from the partners' shared secret into outgoing messages, and
 * verifies those of incoming messages.
 */
export class MarkerCodec implements MessageEncoding {
  readonly #components: MarkerCodecComponents
  readonly #session: EncodingContext
  /**
   * The key ratchet that selects markers until the partners share a long-term secret. It is seeded only by the session's
   * secret.
   */
  readonly #first: MarkerKeyRatchet
  #pair: (Ratchets & { readonly secret: Uint8Array }) | undefined
  /** The clone-detection token for this node's next session. The token is saved once the current session gets a response. */
  #token: Uint8Array | undefined
  /** Whether this session's clone-detection token was sent or received. */
  #tokenExchanged = false
  #partnerLacksSecret = false
  /** The highest sequence number read. */
  #highestSeq = 0
  #suspicion: number

  constructor(components: MarkerCodecComponents, session: EncodingContext) {
    this.#components = components
    this.#session = session
    this.#first = ratchetOf(session, session.role, EMPTY)
    const { shared, clock } = components
    this.#suspicion = isFresh(shared, clock) ? shared.suspicion : 0
    if (session.role === 'initiator' && components.partner.since !== null) this.#token = tokenOf(session)
  }

  get renewAfter(): Milliseconds {
    return this.#components.isAttacked() ? ATTACKED_RENEWAL : Number.POSITIVE_INFINITY
  }

  write(content: FrameContent, header: FrameMetadata): Uint8Array {
    const { partner, makesSecret, isKnown, random, changed, manner: traits } = this.#components
    if (!this.#session.isMutual) return PLAIN_ENCODING.write(content, header)
    if (makesSecret && partner.secret === null && isKnown()) {
      partner.secret = random.bytes(PAIR_SECRET_BYTES)
      changed()
    }
    // The node that generated the secret uses it only after the partner has demonstrated having it.
    const isPair = partner.secret !== null && !(makesSecret && this.#isSendingSecret)
    if (isPair) this.#components.marked()
    const own = isPair ? this.#pairRatchets(partner.secret as Uint8Array).own : this.#first
    const style = deriveMessageStyle(own.at(header.seq) as Uint8Array, this.#mode)
    return encodeMessageSections(
      { content, mode: this.#mode, told: this.#controlData() },
      header.ts,
      style,
      traits(),
    )
  }

  read(header: FrameMetadata, bytes: Uint8Array): FrameContent {
    const startedAt = this.#components.clock.monotonic()
    if (!this.#session.isMutual) {
      // Count this as evidence, or a key thief could evade detection by posing as an older version.
      const content = PLAIN_ENCODING.read(header, bytes)
      if (this.#isActive) this.#addEvidence(UNMARKED, startedAt)
      return content
    }
    const { content, mode, told: control, style } = decodeMessageSections(bytes, header)
    const { partner, clock, changed } = this.#components
    if (partner.secret !== null) {
      this.#components.received(content.typ, header.kind === FRAME_KINDS.refusal)
      const isAhead = header.seq - this.#highestSeq > MAX_SEQUENCE_GAP
      const secret = isAhead ? undefined : this.#pairRatchets(partner.secret).theirs.at(header.seq)
      const verification =
        secret === undefined ? UNMARKED : verifyMessageMarkers(deriveMessageStyle(secret, mode), style, mode)
      const isGenuine = verification.evidence < 0
      if (isGenuine && partner.since === null) {
        partner.since = clock.now()
        changed()
      }
      // Before the `active` phase, a mismatch may mean that the partner missed or lost the secret.
      this.#partnerLacksSecret = !isGenuine && !this.#isActive
      if (isGenuine || this.#isActive) this.#addEvidence(verification, startedAt)
    }
    if (header.seq - this.#highestSeq <= MAX_SEQUENCE_GAP)
      this.#highestSeq = Math.max(this.#highestSeq, header.seq)
    this.#handleControl(control)
    return content
  }

  get #isActive(): boolean {
    return partnershipPhase(this.#components.partner, this.#components.clock.now()) === 'active'
  }

  /** Whether the secret must still be sent to the partner. */
  get #isSendingSecret(): boolean {
    return this.#components.partner.since === null || this.#partnerLacksSecret
  }

  get #mode(): MarkerMode {
    if (this.#session.layers === 'double') return 'stealth'
    return this.#components.isAttacked() ? 'attacked' : 'normal'
  }

  #pairRatchets(secret: Uint8Array): Ratchets {
    if (this.#pair?.secret !== secret) {
      const { role } = this.#session
      const own = ratchetOf(this.#session, role, secret)
      const theirs = ratchetOf(this.#session, role === 'initiator' ? 'responder' : 'initiator', secret)
      this.#pair = { own, theirs, secret }
    }
    return this.#pair
  }

  /**
   * Returns the control data for an outgoing message. At first this is the shared secret, until the partner has received it.
   * Afterwards it is the clone-detection token, until a response arrives.
   */
  #controlData(): Uint8Array {
    const { partner, makesSecret } = this.#components
    if (this.#isSendingSecret) return (makesSecret ? partner.secret : null) ?? EMPTY
    if (this.#token === undefined) return EMPTY
    this.#tokenExchanged = true
    return (
      partner.tokens.find(({ conv }) => conv === this.#session.conv)?.token ??
      new Uint8Array(CLONE_DETECTION_TOKEN_BYTES)
    )
  }

  /**
   * Accumulates a message's evidence of an impostor, and raises an alarm when the sum reaches the threshold.
   * @param startedAt when reading the message began
   */
  #addEvidence(verification: MarkerVerificationResult, startedAt: Milliseconds): void {
    const { partner, clock, shared, verified, alarm, changed } = this.#components
    const now = clock.now()
    verified(verification, clock.monotonic() - startedAt)
    if (verification.evidence < 0) partner.right = now
    this.#suspicion = updateCumulativeSuspicion(this.#suspicion, verification.evidence)
    if (verification.evidence <= 0) return
    shared.suspicion = isFresh(shared, clock) ? Math.max(shared.suspicion, this.#suspicion) : this.#suspicion
    shared.suspectedAt = clock.monotonic()
    if (this.#suspicion < alarmThreshold(this.#components.isAttacked() ? 'attacked' : this.#mode)) return
    if (!mayReplaceSilentPartner(partner, now)) {
      alarm('impostor')
      return
    }
    discardPairSecret(partner)
    changed()
    this.#suspicion = 0
    shared.suspicion = 0
  }

  #handleControl(control: Uint8Array): void {
    const { partner, makesSecret, isKnown, changed } = this.#components
    const { role, conv } = this.#session
    if (this.#token !== undefined && this.#tokenExchanged) {
      // A response shows that the partner received the previous token and now expects this one.
      const others = partner.tokens.filter((one) => one.conv !== conv)
      partner.tokens = [...others, { conv, token: this.#token }]
      this.#token = undefined
      changed()
    }
    if (control.byteLength === PAIR_SECRET_BYTES && !makesSecret && !this.#isActive && isKnown()) {
      if (partner.secret !== null && bytesEqual(partner.secret, control)) return
      discardPairSecret(partner)
      partner.secret = Uint8Array.from(control)
      this.#components.shared.expectedTokens.clear()
      changed()
    } else if (control.byteLength === CLONE_DETECTION_TOKEN_BYTES && role === 'responder')
      this.#checkToken(control)
  }

  /**
   * Detects clones by the single-use token with which a partner opens a session. A genuine partner presents its latest
   * token, or the previous one if it missed a response. Any other token suggests that two copies of the partner are running.
   */
  #checkToken(control: Uint8Array): void {
    const { partner, shared, clock, alarm } = this.#components
    if (this.#tokenExchanged || partner.since === null) return
    this.#tokenExchanged = true
    const { conv } = this.#session
    const expected = shared.expectedTokens.get(conv)
    shared.expectedTokens.set(conv, [Uint8Array.from(control), tokenOf(this.#session)])
    if (expected === undefined || expected.some((token) => bytesEqual(token, control))) return
    const now = clock.monotonic()
    // A single mismatch may come from a crash on both sides.
    if (this.#isActive && now - shared.forkedAt < SUSPICION_LIFETIME) alarm('copy')
    shared.forkedAt = now
  }
}

function isFresh({ suspectedAt }: PartnerSuspicion, clock: Clock): boolean {
  return clock.monotonic() - suspectedAt < SUSPICION_LIFETIME
}

interface Ratchets {
  readonly own: MarkerKeyRatchet
  readonly theirs: MarkerKeyRatchet
}

function ratchetOf(
  { secret }: EncodingContext,
  role: EncodingContext['role'],
  pair: Uint8Array,
): MarkerKeyRatchet {
  return new MarkerKeyRatchet(deriveInitialRatchetKey(secret, pair, role), REORDER_WINDOW)
}

/** The clone-detection token that this session's initiator must present when it opens the next session. */
function tokenOf({ secret }: EncodingContext): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', secret, '', 'askee/markers-token/1', CLONE_DETECTION_TOKEN_BYTES))
}

/** The error that ends a session with an impostor or clone. */
export function createImpostorError(cause: AlarmCause): AskeeError {
  return new AskeeError(
    'session/unusual',
    cause === 'copy'
      ? 'two peers use the keys and the behavior of this partner'
      : 'the peer has the keys of a partner but behaves differently',
  )
}
