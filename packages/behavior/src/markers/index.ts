// The entry point `@askee/behavior/markers`: encodes and decodes the markers of single messages, to simulate impostors.
export { decodeMessageSections, encodeMessageSections, type MarkedMessage } from './sections.ts'
export { type MarkerTraits, MESSAGE_SECTION_COUNT, type MessageStyle } from './style.ts'
