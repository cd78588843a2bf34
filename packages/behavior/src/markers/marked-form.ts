import { hkdfSync } from 'node:crypto'
import { AskeeError, bytesEqual, type Clock, type Milliseconds, type Random } from '@askee/core'
import {
  type FormedSession,
  FRAME_KINDS,
  type FrameContent,
  type FramePlace,
  type MessageForm,
  PLAIN_FORM,
} from '@askee/keys'
import { gathered, threshold, type Verification, verify } from './evidence.ts'
import type { Manner } from './manner.ts'
import {
  type AlarmCause,
  forget,
  isStranger,
  PAIR_SECRET_BYTES,
  type Partner,
  phaseOf,
  TOKEN_BYTES,
} from './partner.ts'
import { firstKey, Ratchet } from './ratchet.ts'
import { readSections, writeSections } from './sections.ts'
import { type Mode, styleOf } from './style.ts'

/** What a session needs to know of the node and its partner. */
export interface MarkedFormComponents {
  readonly partner: Partner
  /** Whether this node makes the secret of the pair: one of the two does. */
  readonly makesSecret: boolean
  /** Whether this node has business with the partner; nothing is remembered of strangers. */
  readonly isKnown: () => boolean
  readonly manner: () => Manner
  readonly clock: Clock
  readonly random: Random
  /** Where all sessions with the partner come together. */
  readonly shared: SharedEvidence
  /** After an impostor was noticed anywhere. */
  readonly isAttacked: () => boolean
  /** What was remembered changed. */
  readonly changed: () => void
  /** A message was written as only the partner can expect it. */
  readonly marked: () => void
  /** @param took from the message to the verdict */
  readonly verified: (verification: Verification, took: Milliseconds) => void
  /** A message of a partner, and whether it refused something. */
  readonly heard: (type: string, isRefusal: boolean) => void
  /** @throws to end the session */
  readonly alarm: (cause: AlarmCause) => void
}

/** Of one partner, in memory. */
export interface SharedEvidence {
  /** The most that a session gathered: whoever begins a new one does not begin anew. */
  suspicion: number
  suspectedAt: Milliseconds
  /** When its last alarm was told, and of what. */
  told: { readonly at: Milliseconds; readonly cause: AlarmCause } | undefined
  /** When a message last was another's for sure. */
  alarmedAt: Milliseconds
  /** When it last showed a token that was not expected. */
  forkedAt: Milliseconds
  /** The token that the partner shows next, and the one before if it did not hear the last answer. */
  readonly shown: Map<string, readonly [Uint8Array, Uint8Array]>
}

/** Messages that may overtake one: the most that any conversation allows. */
const WINDOW = 1024
/** Messages that a partner may leave out; to say how later ones should be written would take time. */
const MOST_MISSING = 4096
const SUSPICION_LASTS: Milliseconds = 86_400_000
/** Of a session while this node is attacked: fresh keys sooner. */
const ATTACKED_RENEWAL: Milliseconds = 300_000
/** What a message says that is written plainly, by one who knew better. */
const UNMARKED: Verification = { score: 0, evidence: 3 }
const NOTHING = new Uint8Array(0)

/** Writes the messages of one session in the style that only this node and its partner can know, and verifies theirs. */
export class MarkedForm implements MessageForm {
  readonly #parts: MarkedFormComponents
  readonly #session: FormedSession
  /** For a partner with whom this node shares nothing but this session. */
  readonly #first: Ratchet
  #pair: (Ratchets & { readonly secret: Uint8Array }) | undefined
  /** This node's next token, until the session has an answer; then it is kept. */
  #token: Uint8Array | undefined
  /** Whether this session's token was shown, or seen. */
  #isShown = false
  #isUnheard = false
  /** The newest message that was read. */
  #top = 0
  #suspicion: number

  constructor(parts: MarkedFormComponents, session: FormedSession) {
    this.#parts = parts
    this.#session = session
    this.#first = ratchetOf(session, session.role, NOTHING)
    const { shared, clock } = parts
    this.#suspicion = isFresh(shared, clock) ? shared.suspicion : 0
    if (session.role === 'initiator' && parts.partner.since !== null) this.#token = tokenOf(session)
  }

  get renewAfter(): Milliseconds {
    return this.#parts.isAttacked() ? ATTACKED_RENEWAL : Number.POSITIVE_INFINITY
  }

  write(content: FrameContent, place: FramePlace): Uint8Array {
    const { partner, makesSecret, isKnown, random, changed, manner } = this.#parts
    if (!this.#session.isMutual) return PLAIN_FORM.write(content, place)
    if (makesSecret && partner.secret === null && isKnown()) {
      partner.secret = random.bytes(PAIR_SECRET_BYTES)
      changed()
    }
    // Who made the secret writes by it once the other has shown to have it.
    const isPair = partner.secret !== null && !(makesSecret && this.#isTelling)
    if (isPair) this.#parts.marked()
    const own = isPair ? this.#pairRatchets(partner.secret as Uint8Array).own : this.#first
    const style = styleOf(own.at(place.seq) as Uint8Array, this.#mode)
    return writeSections({ content, mode: this.#mode, told: this.#told() }, place.ts, style, manner())
  }

  read(place: FramePlace, bytes: Uint8Array): FrameContent {
    const begun = this.#parts.clock.monotonic()
    if (!this.#session.isMutual) {
      // Whoever has the partner's keys and an older program would get by.
      const content = PLAIN_FORM.read(place, bytes)
      if (this.#isActive) this.#weigh(UNMARKED, begun)
      return content
    }
    const { content, mode, told, style } = readSections(bytes, place)
    const { partner, clock, changed } = this.#parts
    if (partner.secret !== null) {
      this.#parts.heard(content.typ, place.kind === FRAME_KINDS.refusal)
      const isAhead = place.seq - this.#top > MOST_MISSING
      const secret = isAhead ? undefined : this.#pairRatchets(partner.secret).theirs.at(place.seq)
      const found = secret === undefined ? UNMARKED : verify(styleOf(secret, mode), style, mode)
      const isUsual = found.evidence < 0
      if (isUsual && partner.since === null) {
        partner.since = clock.now()
        changed()
      }
      // Until both are sure of each other, one may not have heard the secret, or have lost it.
      this.#isUnheard = !isUsual && !this.#isActive
      if (isUsual || this.#isActive) this.#weigh(found, begun)
    }
    if (place.seq - this.#top <= MOST_MISSING) this.#top = Math.max(this.#top, place.seq)
    this.#hear(told)
    return content
  }

  get #isActive(): boolean {
    return phaseOf(this.#parts.partner, this.#parts.clock.now()) === 'active'
  }

  /** Whether the partner is still to be told the secret. */
  get #isTelling(): boolean {
    return this.#parts.partner.since === null || this.#isUnheard
  }

  get #mode(): Mode {
    if (this.#session.layers === 'double') return 'stealth'
    return this.#parts.isAttacked() ? 'attacked' : 'normal'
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

  /** The secret until the partner has it, then a token until the session has an answer. */
  #told(): Uint8Array {
    const { partner, makesSecret } = this.#parts
    if (this.#isTelling) return (makesSecret ? partner.secret : null) ?? NOTHING
    if (this.#token === undefined) return NOTHING
    this.#isShown = true
    return (
      partner.tokens.find(({ conv }) => conv === this.#session.conv)?.token ?? new Uint8Array(TOKEN_BYTES)
    )
  }

  /** @param begun when the message was taken up */
  #weigh(found: Verification, begun: Milliseconds): void {
    const { partner, clock, shared, verified, alarm, changed } = this.#parts
    const now = clock.now()
    verified(found, clock.monotonic() - begun)
    if (found.evidence < 0) partner.right = now
    this.#suspicion = gathered(this.#suspicion, found.evidence)
    if (found.evidence <= 0) return
    shared.suspicion = isFresh(shared, clock) ? Math.max(shared.suspicion, this.#suspicion) : this.#suspicion
    shared.suspectedAt = clock.monotonic()
    if (this.#suspicion < threshold(this.#parts.isAttacked() ? 'attacked' : this.#mode)) return
    if (!isStranger(partner, now)) {
      alarm('impostor')
      return
    }
    forget(partner)
    changed()
    this.#suspicion = 0
    shared.suspicion = 0
  }

  #hear(told: Uint8Array): void {
    const { partner, makesSecret, isKnown, changed } = this.#parts
    const { role, conv } = this.#session
    if (this.#token !== undefined && this.#isShown) {
      // Answered: the partner has seen the token before it, and expects this one.
      const others = partner.tokens.filter((one) => one.conv !== conv)
      partner.tokens = [...others, { conv, token: this.#token }]
      this.#token = undefined
      changed()
    }
    if (told.byteLength === PAIR_SECRET_BYTES && !makesSecret && !this.#isActive && isKnown()) {
      if (partner.secret !== null && bytesEqual(partner.secret, told)) return
      forget(partner)
      partner.secret = Uint8Array.from(told)
      this.#parts.shared.shown.clear()
      changed()
    } else if (told.byteLength === TOKEN_BYTES && role === 'responder') this.#compare(told)
  }

  /** A partner shows the token that it got last, or the one before when it heard no answer. Anything else was shown by a copy. */
  #compare(told: Uint8Array): void {
    const { partner, shared, clock, alarm } = this.#parts
    if (this.#isShown || partner.since === null) return
    this.#isShown = true
    const { conv } = this.#session
    const expected = shared.shown.get(conv)
    shared.shown.set(conv, [Uint8Array.from(told), tokenOf(this.#session)])
    if (expected === undefined || expected.some((token) => bytesEqual(token, told))) return
    const now = clock.monotonic()
    // Once may be the trace of a crash on both sides.
    if (this.#isActive && now - shared.forkedAt < SUSPICION_LASTS) alarm('copy')
    shared.forkedAt = now
  }
}

function isFresh({ suspectedAt }: SharedEvidence, clock: Clock): boolean {
  return clock.monotonic() - suspectedAt < SUSPICION_LASTS
}

interface Ratchets {
  readonly own: Ratchet
  readonly theirs: Ratchet
}

function ratchetOf({ secret }: FormedSession, speaker: FormedSession['role'], pair: Uint8Array): Ratchet {
  return new Ratchet(firstKey(secret, pair, speaker), WINDOW)
}

/** What the initiator of this session shows when it opens the next one. */
function tokenOf({ secret }: FormedSession): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', secret, '', 'askee/markers-token/1', TOKEN_BYTES))
}

/** Why a session with a partner ends that does not behave as the partner does. */
export function unusual(cause: AlarmCause): AskeeError {
  return new AskeeError(
    'session/unusual',
    cause === 'copy'
      ? 'two peers use the keys and the behavior of this partner'
      : 'the peer has the keys of a partner but behaves differently',
  )
}
