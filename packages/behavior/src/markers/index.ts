export * from './deprecated.ts'
/** Low-level encoding of single messages, for simulating impostors. */
export { type MarkedMessage, readSections, writeSections } from './sections.ts'
export { type MessageStyle, SECTION_COUNT } from './style.ts'
export type { MarkerTraits } from './traits.ts'
