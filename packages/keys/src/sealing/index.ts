/** Envelopes: signed, encrypted messages with replay protection. */
export {
  type EnvelopeHeader,
  MAX_BODY_BYTES,
  MAX_CLOCK_SKEW,
  MAX_ENVELOPE_BYTES,
} from './envelope.ts'
export { ERROR_MESSAGE_TYPE, type ErrorReply, encryptErrorReply, parseErrorReply } from './error-reply.ts'
export {
  type AuthenticatedSender,
  createEnvelopeOpener,
  type EnvelopeErrorCode,
  type EnvelopeOpener,
  type EnvelopeOpenerComponents,
  type OpenedMessage,
} from './opener.ts'
export * from './sealer.ts'
