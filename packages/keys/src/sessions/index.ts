/**
 * Encrypted sessions for long conversations. One signed envelope in each direction opens a session, and messages
 * then use session keys. Periodic checkpoints, signed with the identity key, expose an attacker who stole only the
 * session keys.
 */
export type { FrameContent } from './content.ts'
export * from './encoding.ts'
export { FRAME_KINDS, type FrameKind } from './frame.ts'
export { ReplayWindow } from './replay-window.ts'
export { createSealedMesh, type SealedMeshComponents, type SealedMeshInit } from './sealed-mesh.ts'
export type { OpenedFrame, Session, SessionErrorCode } from './session.ts'
export {
  type ConversationRules,
  createSessionService,
  type SessionObserver,
  type SessionService,
  type SessionServiceComponents,
  type SessionServiceInit,
} from './sessions.ts'
