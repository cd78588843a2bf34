import {
  AskeeError,
  bytesEqual,
  type Clock,
  errorCode,
  type Milliseconds,
  type NodeId,
  type Timestamp,
} from '@askee/core'
import { TAG_BYTES } from '#aead'
import type { Identity } from '../identity.ts'
import { assertRecent, MAX_CLOCK_SKEW } from '../sealing/envelope.ts'
import type { EncryptionLayers } from '../sealing/sealer.ts'
import {
  type CheckpointWithDigests,
  hashFrame,
  hashMessageDigests,
  signCheckpoint,
  verifyCheckpoint,
} from './checkpoint.ts'
import { decryptAllLayers, encryptAllLayers } from './cipher.ts'
import type { FrameContent } from './content.ts'
import { type DelayOccasion, type MessageEncoding, PLAIN_ENCODING } from './encoding.ts'
import {
  encodeFrameHeader,
  FRAME_KINDS,
  type Frame,
  type FrameDirection,
  type FrameKind,
  joinHeaderAndCiphertext,
} from './frame.ts'
import {
  type MessageCheckpointRole,
  ReceivedMessageDigests,
  SentMessageDigests,
  type Transcript,
} from './ledgers.ts'
import { ReplayWindow } from './replay-window.ts'
import type { OneWaySessionKeys, SessionKeyDerivationContext } from './schedule.ts'

/** Reasons for rejecting a session message. */
export type SessionErrorCode =
  | 'session/malformed'
  | 'session/cut'
  | 'session/unknown'
  | 'session/wrong-peer'
  | 'session/ended'
  | 'session/direction'
  | 'session/kind'
  | 'session/unreadable'
  | 'session/replay'
  | 'session/reordered'
  | 'session/stale'
  | 'session/future'
  | 'session/expired'
  | 'session/type'
  | 'session/unsigned'
  | 'session/unusual'
  | 'session/unacknowledged'
  | 'session/checkpoint-signature'
  | 'session/checkpoint-leaves'
  | 'session/checkpoint-other'
  | 'session/checkpoint-ahead'
  | 'session/checkpoint-gap'
  | 'session/checkpoint-mismatch'

/** Maximum number of messages that one session key may encrypt, far below the safe limit of AES-GCM. */
const MAX_MESSAGES = 2 ** 20

/** Age limits of a session, which limit how much traffic stolen session keys can decrypt. */
export interface SessionAgeLimits {
  /** The age at which a replacement session is opened. The old one stays usable meanwhile, and for messages in flight. */
  readonly renewAfter: Milliseconds
  /** The age at which a session ends, even without a replacement. */
  readonly lifetime: Milliseconds
}

export interface SessionInit extends SessionAgeLimits {
  readonly context: SessionKeyDerivationContext
  readonly role: 'initiator' | 'responder'
  readonly keys: Readonly<Record<FrameDirection, OneWaySessionKeys>>
  /** The sequence number of the peer's encryption key, so that revoking that key can end the session. */
  readonly peerSequence: number
  /** How many messages may arrive out of order; 0 enforces strict order. */
  readonly window: number
  /** The message encoding. Default: plain. */
  readonly form?: MessageEncoding | undefined
}

export interface OpenedFrame extends Pick<Frame, 'kind' | 'seq' | 're'> {
  readonly body: Uint8Array
}

/** The type and kinds of message that the receiver accepts. */
export interface ExpectedMessage {
  readonly typ: string
  readonly kinds: readonly FrameKind[]
}

/**
 * One side of an encrypted session. The session keys authenticate each message immediately. Within two minutes, the sender also
 * signs a checkpoint over its messages with its identity key. A thief of the session keys cannot sign checkpoints, so the forgery
 * is detected and the session ends.
 */
export class Session {
  readonly context: SessionKeyDerivationContext
  readonly peer: NodeId
  readonly role: SessionInit['role']
  readonly #init: SessionInit
  readonly #identity: Identity
  readonly #clock: Clock
  readonly #sent = new SentMessageDigests()
  readonly #received = new ReceivedMessageDigests()
  readonly #encoding: MessageEncoding
  readonly #window: ReplayWindow
  readonly #began: { readonly wall: Timestamp; readonly monotonic: Milliseconds }
  #seq = 0
  #usedAt: Milliseconds
  #ended: string | undefined

  constructor(init: SessionInit, identity: Identity, clock: Clock) {
    this.context = init.context
    this.role = init.role
    this.peer = init.role === 'initiator' ? init.context.responder : init.context.initiator
    this.#init = init
    this.#identity = identity
    this.#clock = clock
    this.#encoding = init.form ?? PLAIN_ENCODING
    this.#window = new ReplayWindow(init.window)
    this.#usedAt = clock.monotonic()
    this.#began = { wall: clock.now(), monotonic: this.#usedAt }
  }

  get peerSequence(): number {
    return this.#init.peerSequence
  }

  /** The ID of this node's encryption key that was used in the handshake. */
  get ownKid(): string {
    return this.role === 'initiator' ? this.context.initiatorKid : this.context.responderKid
  }

  get layers(): EncryptionLayers {
    return this.context.layers
  }

  /** Why the session ended, or undefined while it is open. */
  get ended(): string | undefined {
    if (this.#age >= this.#init.lifetime) this.#ended ??= 'too-old'
    return this.#ended
  }

  /** The time since the last message in either direction. */
  get idle(): Milliseconds {
    return this.#clock.monotonic() - this.#usedAt
  }

  get wantsRenewal(): boolean {
    const renewAfter = Math.min(this.#init.renewAfter, this.#encoding.renewAfter)
    return this.#age >= renewAfter || this.#seq >= MAX_MESSAGES / 2
  }

  /** Whether a checkpoint is due in either direction, so that the peers must exchange an extra message just to carry it. */
  get wantsFlush(): boolean {
    const at = this.#clock.monotonic()
    return this.#sent.isUnacknowledged(at) || this.#received.isDue(at)
  }

  /** Whether the peer is overdue in signing its messages with its identity key, which suggests stolen session keys. */
  get isUnsigned(): boolean {
    return this.#received.isOverdue(this.#clock.monotonic())
  }

  /** The hashes of all messages so far. Unless messages were lost, `sent` equals the peer's `received`. */
  transcripts(): { readonly sent: Transcript; readonly received: Transcript } {
    return { sent: this.#sent.transcript(), received: this.#received.transcript() }
  }

  nextDelay(occasion: DelayOccasion): Milliseconds {
    return this.#encoding.nextDelay?.(occasion) ?? 0
  }

  /** Ends the session permanently. */
  end(why: string): void {
    this.#ended ??= why
  }

  /**
   * Encrypts a message, attaching a session checkpoint if one is due.
   * @param re for a response, the sequence number of its request
   * @throws AskeeError `session/ended`, `session/unacknowledged`
   */
  seal(
    kind: FrameKind,
    typ: string,
    body: Uint8Array,
    re = 0,
  ): { readonly seq: number; readonly bytes: Uint8Array } {
    this.#assertOpen()
    if (this.#sent.isBacklogFull || this.#seq >= MAX_MESSAGES) {
      this.end('unacknowledged')
      throw new AskeeError(
        'session/unacknowledged',
        'the other side does not accept checkpoints; open it again',
      )
    }
    const at = this.#clock.monotonic()
    const role = checkpointRoleOf(kind)
    const checkpoint = role === 'carries' || this.#sent.isDue(at) ? this.#checkpoint() : undefined
    const keys = this.#init.keys[this.#direction]
    const seq = this.#seq + 1
    const ts = this.#clock.now()
    const metadata = { kind, seq, ts, checkpoint: checkpoint !== undefined }
    const content = this.#encoding.write({ typ, checkpoint, body }, metadata)
    this.#seq = seq
    const { sid } = this.context
    const acked = this.#received.coveredTo
    const header = encodeFrameHeader(
      { ...metadata, direction: this.#direction, sid, re, life: MAX_CLOCK_SKEW, acked },
      content.byteLength + keys.length * TAG_BYTES,
    )
    const bytes = joinHeaderAndCiphertext(header, encryptAllLayers(keys, seq, header, content))
    this.#sent.add(hashFrame(bytes), at, role)
    this.#usedAt = at
    return { seq, bytes }
  }

  /**
   * Decrypts a received message. If that fails, the sender is unauthenticated, so reply with nothing but the error code.
   * @throws AskeeError `session/ended`, `session/direction`, `session/unreadable`
   */
  decrypt(frame: Frame): Uint8Array {
    this.#assertOpen()
    if (frame.direction === this.#direction) {
      throw new AskeeError('session/direction', 'wrong direction: this side sent it')
    }
    return decryptAllLayers(this.#init.keys[frame.direction], frame.seq, frame.header, frame.sealed)
  }

  /**
   * Validates a decrypted message and rejects replays. The errors that this method throws are safe to send to the peer.
   * @throws AskeeError with a SessionErrorCode. An invalid checkpoint also ends the session
   */
  accept(frame: Frame, content: Uint8Array, { typ, kinds }: ExpectedMessage): OpenedFrame {
    this.#window.claim(frame.seq)
    const now = this.#clock.now()
    assertRecent('session', frame.ts, now)
    if (frame.ts + frame.life < now) throw new AskeeError('session/expired', 'it expired; send it again')
    const message = this.#read(frame, content)
    const { kind, seq, re } = frame
    // A checkpoint-only frame never becomes overdue, so it must not be accepted as a request.
    if (!kinds.includes(kind)) throw new AskeeError('session/kind', `kind ${kind} is not accepted here`)
    this.#sent.acknowledge(frame.acked)
    const at = this.#clock.monotonic()
    try {
      this.#cover(message.checkpoint, seq)
      this.#received.add(seq, hashFrame(frame.bytes), at, checkpointRoleOf(kind))
    } catch (error) {
      this.end(errorCode(error) ?? 'internal')
      throw error
    }
    this.#usedAt = at
    if (message.typ !== typ) throw new AskeeError('session/type', `expected ${typ}, received ${message.typ}`)
    return { kind, seq, re, body: message.body }
  }

  get #direction(): FrameDirection {
    return this.role === 'initiator' ? 0 : 1
  }

  /** The larger of the wall and monotonic ages, so that neither setting the clock back nor system sleep extends the session. */
  get #age(): Milliseconds {
    const { wall, monotonic } = this.#began
    return Math.max(this.#clock.monotonic() - monotonic, this.#clock.now() - wall)
  }

  #assertOpen(): void {
    if (this.ended === undefined) return
    throw new AskeeError('session/ended', `the session is over (${this.#ended}); open it again`)
  }

  #read(frame: Frame, content: Uint8Array): FrameContent {
    try {
      return this.#encoding.read(frame, content)
    } catch (error) {
      if (errorCode(error) === 'session/unusual') this.end('session/unusual')
      throw error
    }
  }

  #checkpoint(): CheckpointWithDigests | undefined {
    const next = this.#sent.next()
    if (next === undefined) return undefined
    const { first, last, leaves } = next
    const { sid, conv, handshake } = this.context
    const binding = { sid, conv, handshake, to: this.peer, direction: this.#direction }
    const at = this.#clock.now()
    const root = hashMessageDigests(leaves)
    const document = signCheckpoint(this.#identity, { ...binding, first, last, root, at })
    this.#sent.signed(last)
    return { document, leaves }
  }

  #cover(covered: FrameContent['checkpoint'], carriedBy: number): void {
    if (covered === undefined) return
    const checkpoint = verifyCheckpoint(covered, this.peer)
    const { sid, conv, handshake } = this.context
    if (
      checkpoint.sid !== sid ||
      checkpoint.conv !== conv ||
      checkpoint.to !== this.#identity.id ||
      checkpoint.direction === this.#direction ||
      !bytesEqual(checkpoint.handshake, handshake)
    ) {
      throw new AskeeError('session/checkpoint-other', 'the checkpoint belongs to another conversation')
    }
    if (checkpoint.last >= carriedBy) {
      // Leaves are stored until their messages arrive, so a checkpoint must not cover messages that were never sent.
      throw new AskeeError('session/checkpoint-ahead', 'the checkpoint covers messages that come after it')
    }
    this.#received.cover(checkpoint, covered, this.#window.top - this.#init.window)
  }
}

function checkpointRoleOf(kind: FrameKind): MessageCheckpointRole {
  return kind === FRAME_KINDS.flush || kind === FRAME_KINDS.flushed ? 'carries' : 'waits'
}
