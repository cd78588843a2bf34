import { hkdfSync, timingSafeEqual } from 'node:crypto'
import { bytesEqual, type Clock, type Milliseconds, type Random } from '@askee/core'
import { type EncodingContext, FRAME_KINDS, type MessageEncoding, PLAIN_ENCODING } from '@askee/keys'
import { CloneDetector } from './clone-detector.ts'
import { alarmThreshold, type MarkerVerificationResult, verifyMessageMarkers } from './evidence.ts'
import {
  type AlarmCause,
  CLONE_DETECTION_TOKEN_BYTES,
  discardPairSecret,
  PAIR_SECRET_BYTES,
  type PartnerMarkerState,
  partnershipPhase,
} from './partner.ts'
import { type MarkerQuirks, quirkDelay, quirkPadding } from './quirks.ts'
import { deriveInitialRatchetKey, MarkerKeyRatchet } from './ratchet.ts'
import { decodeMessageSections, encodeMessageSections } from './sections.ts'
import { deriveMessageStyle, type MarkerMode, type MarkerTraits } from './style.ts'

/** The node and partner state that a session's codec needs. */
export interface MarkerCodecComponents {
  readonly partner: PartnerMarkerState
  /** Whether this node, rather than its partner, generates the shared secret. */
  readonly makesSecret: boolean
  /**
   * This node's restore proof for the partner. It derives from a seed that every backup of the data contains, but no key
   * backup, so it distinguishes a node whose backup predates the shared secret from a thief who has only the keys.
   */
  readonly restoreProof: Uint8Array
  /** Whether this node works with the peer. It stores state only for such peers. */
  readonly isKnown: () => boolean
  readonly traits: () => MarkerTraits
  readonly quirks?: (() => MarkerQuirks) | undefined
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
  /** The highest sum of impostor evidence in any session, so that an impostor cannot reset it by opening a new one. */
  suspicion: number
  suspectedAt: Milliseconds
  /** The time and cause of the last logged alarm. */
  lastLogged: { readonly at: Milliseconds; readonly cause: AlarmCause } | undefined
  /** The clone detector of each conversation. */
  readonly cloneDetectors: Map<string, CloneDetector>
}

/** How many sequence numbers a message may arrive out of order. No conversation accepts a message that is later than that. */
const REORDER_WINDOW = 1024
/** Maximum gap in sequence numbers. Deriving the keys for a larger gap would take too long. */
const MAX_SEQUENCE_GAP = 4096
const SUSPICION_LIFETIME: Milliseconds = 86_400_000
/** Session key renewal interval while this node is under attack. */
const ATTACKED_RENEWAL: Milliseconds = 300_000
/** The only conversation in which this node presents tokens, so that a restore outdates at most one for each partner. */
const TOKEN_CONVERSATION = 'compute'
/** The verification result for a message that lacks the markers that it should have. */
const UNMARKED: MarkerVerificationResult = { score: 0, evidence: 3 }
const EMPTY = new Uint8Array(0)

/** A session's codec. It writes markers derived from the partners' secret into outgoing messages, and verifies incoming ones. */
export function createMarkerCodec(
  components: MarkerCodecComponents,
  session: EncodingContext,
): MessageEncoding {
  const { partner, makesSecret, isKnown, traits, clock, random, shared, isAttacked, changed, alarm } =
    components
  const { quirks } = components
  const { role, conv } = session
  const ratchetOf = (sender: typeof role, pairSecret: Uint8Array) =>
    new MarkerKeyRatchet(deriveInitialRatchetKey(session.secret, pairSecret, sender), REORDER_WINDOW)
  const isSuspicionFresh = (): boolean => clock.monotonic() - shared.suspectedAt < SUSPICION_LIFETIME
  /** Selects markers until the partners share a long-term secret. It is seeded only by the session's secret. */
  const firstRatchet = ratchetOf(role, EMPTY)
  let pair: { own: MarkerKeyRatchet; theirs: MarkerKeyRatchet; secret: Uint8Array } | undefined
  /** It starts at the first message, so that sessions which were opened in advance inherit the evidence too. */
  let suspicion: number | undefined
  /** The clone-detection token for this node's next session. It is saved once the current session gets a response. */
  let nextToken =
    role === 'initiator' && conv === TOKEN_CONVERSATION && partner.since !== null
      ? tokenOf(session)
      : undefined
  /** The clone-detection token that was sent or received in this session. */
  let presentedToken: Uint8Array | undefined
  let partnerLacksSecret = false
  /** Whether the partner's last message lacked the markers, but proved that the partner was restored. */
  let isPartnerRestored = false
  let highestSeq = 0
  let beat = 0

  const isActive = (): boolean => partnershipPhase(partner, clock.now()) === 'active'
  const isSendingSecret = (): boolean => partner.since === null || partnerLacksSecret
  const ownMode = (): MarkerMode => {
    if (session.layers === 'double') return 'stealth'
    return isAttacked() ? 'attacked' : 'normal'
  }
  const pairRatchets = (secret: Uint8Array) => {
    if (pair?.secret !== secret) {
      const other = role === 'initiator' ? 'responder' : 'initiator'
      pair = { own: ratchetOf(role, secret), theirs: ratchetOf(other, secret), secret }
    }
    return pair
  }

  const storedToken = (): Uint8Array =>
    partner.tokens.find((one) => one.conv === conv)?.token ?? new Uint8Array(CLONE_DETECTION_TOKEN_BYTES)

  /** Outgoing control data: the shared secret until the partner has it, then the token until a response arrives. */
  const controlData = (): Uint8Array => {
    // The existing secret is sent again, so that the partnership stays active and tokens still expose a second copy.
    if (isPartnerRestored) return partner.secret ?? EMPTY
    if (isSendingSecret()) return (makesSecret ? partner.secret : null) ?? EMPTY
    if (nextToken === undefined) return EMPTY
    presentedToken ??= storedToken()
    return presentedToken
  }

  /** Adds a message's evidence to a sum that never falls below zero, and raises an alarm when it reaches the threshold. */
  const addEvidence = (verification: MarkerVerificationResult, readingSince: Milliseconds): void => {
    components.verified(verification, clock.monotonic() - readingSince)
    if (verification.evidence < 0) partner.right = clock.now()
    suspicion ??= isSuspicionFresh() ? shared.suspicion : 0
    suspicion = Math.max(0, suspicion + verification.evidence)
    if (verification.evidence <= 0) return
    shared.suspicion = isSuspicionFresh() ? Math.max(shared.suspicion, suspicion) : suspicion
    shared.suspectedAt = clock.monotonic()
    if (suspicion >= alarmThreshold(isAttacked() ? 'attacked' : ownMode())) alarm('impostor')
  }

  const handleControl = (control: Uint8Array): void => {
    const acceptsSecret = makesSecret ? partner.since === null : !isActive()
    if (nextToken !== undefined && presentedToken !== undefined) {
      // The partner now expects this session's token. If a concurrent session was answered first, the chain continues there.
      if (bytesEqual(presentedToken, storedToken())) partner.tokens = [{ conv, token: nextToken }]
      nextToken = undefined
      changed()
    }
    if (control.byteLength === PAIR_SECRET_BYTES && acceptsSecret && isKnown()) {
      if (partner.secret !== null && bytesEqual(partner.secret, control)) return
      discardPairSecret(partner)
      partner.secret = Uint8Array.from(control)
      shared.cloneDetectors.clear()
      changed()
    } else if (control.byteLength === CLONE_DETECTION_TOKEN_BYTES && role === 'responder') checkToken(control)
  }

  const checkToken = (token: Uint8Array): void => {
    if (presentedToken !== undefined || partner.since === null) return
    presentedToken = Uint8Array.from(token)
    const detector = shared.cloneDetectors.get(conv) ?? new CloneDetector()
    shared.cloneDetectors.set(conv, detector)
    if (detector.record(token, tokenOf(session)) && isActive()) alarm('copy')
  }

  const isStoredProof = (proof: Uint8Array | undefined): boolean =>
    proof !== undefined && partner.restoreProof !== undefined && timingSafeEqual(proof, partner.restoreProof)

  return {
    get renewAfter() {
      return isAttacked() ? ATTACKED_RENEWAL : Number.POSITIVE_INFINITY
    },
    nextDelay: (occasion) => (quirks === undefined ? 0 : quirkDelay(quirks(), ownMode(), occasion, beat++)),
    write(content, header) {
      if (!session.isMutual) return PLAIN_ENCODING.write(content, header)
      if (makesSecret && partner.secret === null && isKnown()) {
        partner.secret = random.bytes(PAIR_SECRET_BYTES)
        changed()
      }
      // The node that generated the secret uses it only after the partner has demonstrated having it.
      const secret = makesSecret && isSendingSecret() ? null : partner.secret
      if (secret !== null) components.marked()
      const ratchet = secret === null ? firstRatchet : pairRatchets(secret).own
      const mode = ownMode()
      const seed = ratchet.at(header.seq) as Uint8Array
      const style = deriveMessageStyle(seed, mode)
      // No marker depends on the seed's last byte.
      const pad = quirks && ((length: number) => quirkPadding(quirks(), mode, length, seed.at(-1) as number))
      const restoreProof = isActive() ? EMPTY : components.restoreProof
      const message = { content, mode, control: controlData(), restoreProof }
      return encodeMessageSections(message, header.ts, style, traits(), pad)
    },
    read(header, bytes) {
      const startedAt = clock.monotonic()
      if (!session.isMutual) {
        // Count this as evidence, or a key thief could evade detection by posing as a node without markers.
        const content = PLAIN_ENCODING.read(header, bytes)
        if (isActive()) addEvidence(UNMARKED, startedAt)
        return content
      }
      const { content, mode, control, restoreProof, style } = decodeMessageSections(bytes, header)
      const isAhead = header.seq - highestSeq > MAX_SEQUENCE_GAP
      if (partner.secret !== null) {
        components.received(content.typ, header.kind === FRAME_KINDS.refusal)
        const seed = isAhead ? undefined : pairRatchets(partner.secret).theirs.at(header.seq)
        const verification =
          seed === undefined ? UNMARKED : verifyMessageMarkers(deriveMessageStyle(seed, mode), style, mode)
        const isGenuine = verification.evidence < 0
        if (isGenuine && partner.since === null) {
          partner.since = clock.now()
          changed()
        }
        // Later, an impostor who guesses one message's markers could plant its own proof, and so obtain the secret.
        if (isGenuine && !isActive() && restoreProof !== undefined && !isStoredProof(restoreProof)) {
          partner.restoreProof = Uint8Array.from(restoreProof)
          changed()
        }
        isPartnerRestored = !isGenuine && isActive() && isStoredProof(restoreProof)
        // Before the `active` phase, a mismatch may mean that the partner missed or lost the secret.
        partnerLacksSecret = !isGenuine && !isActive()
        if (isGenuine || (isActive() && !isPartnerRestored)) addEvidence(verification, startedAt)
      }
      if (!isAhead) highestSeq = Math.max(highestSeq, header.seq)
      handleControl(control)
      return content
    },
  }
}

/** The clone-detection token that this session's initiator must present when it opens the next session. */
function tokenOf({ secret }: EncodingContext): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', secret, '', 'askee/markers-token/1', CLONE_DETECTION_TOKEN_BYTES))
}
