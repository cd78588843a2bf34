/** Low-level encoding of single messages, for simulating impostors. */
export * from './deprecated.ts'
export { decodeMessageSections, encodeMessageSections, type MarkedMessage } from './sections.ts'
export { type MarkerTraits, MESSAGE_SECTION_COUNT, type MessageStyle } from './style.ts'
