export * from './deprecated.ts'
/** Low-level encoding of single messages, for simulating impostors. */
export { decodeMessageSections, encodeMessageSections, type MarkedMessage } from './sections.ts'
export { MESSAGE_SECTION_COUNT, type MessageStyle } from './style.ts'
export type { MarkerTraits } from './traits.ts'
