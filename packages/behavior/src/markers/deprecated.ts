// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link MessageStyle}. */
export type { MessageStyle as Style } from './style.ts'
/** @deprecated Use {@link MESSAGE_SECTION_COUNT}. */
export { MESSAGE_SECTION_COUNT as SECTIONS } from './style.ts'
/** @deprecated Use {@link MarkerTraits}. */
export type { MarkerTraits as Manner } from './style.ts'
/** @deprecated Use {@link encodeMessageSections}. */
export { encodeMessageSections as writeSections } from './sections.ts'
/** @deprecated Use {@link decodeMessageSections}. */
export { decodeMessageSections as readSections } from './sections.ts'
