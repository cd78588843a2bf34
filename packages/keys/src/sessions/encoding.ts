import type { Milliseconds, NodeId } from '@askee/core'
import type { EncryptionLayers } from '../sealing/sealer.ts'
import { encodeFrameContent, type FrameContent, parseFrameContent } from './content.ts'
import type { FrameHeader } from './frame.ts'

/** The header fields of a session message that a `MessageEncoding` may depend on. */
export type FrameMetadata = Pick<FrameHeader, 'kind' | 'seq' | 'ts' | 'checkpoint'>

export type DelayOccasion = 'background' | 'retry'

export interface MessageEncoding {
  write(content: FrameContent, metadata: FrameMetadata): Uint8Array
  /**
   * Decodes a decrypted message that has passed the replay check.
   * @throws AskeeError `session/malformed`, or `session/unusual` if the peer's encoding is not the expected one, which
   *   ends the session
   */
  read(metadata: FrameMetadata, content: Uint8Array): FrameContent
  /** The age at which the session should be renewed. */
  readonly renewAfter: Milliseconds
  /** How long to hold back the session's next background request, or a retry. Default: not at all. */
  nextDelay?(occasion: DelayOccasion): Milliseconds
}

/** The properties of a new session from which the encoding of its messages is chosen. */
export interface EncodingContext {
  readonly peer: NodeId
  readonly conv: string
  readonly role: 'initiator' | 'responder'
  readonly layers: EncryptionLayers
  /** A secret derived from the session keys, known only to the two sides and used only to choose the encoding. */
  readonly secret: Uint8Array
  /** Whether the peer also supports negotiated message encodings. */
  readonly isMutual: boolean
}

/** Chooses how a session's messages are encoded. If both peers have a selector, they must choose the same encoding. */
export type EncodingSelector = (session: EncodingContext) => MessageEncoding

/** The default encoding, which every agent supports. */
export const PLAIN_ENCODING: MessageEncoding = {
  write: encodeFrameContent,
  read: parseFrameContent,
  renewAfter: Number.POSITIVE_INFINITY,
}
