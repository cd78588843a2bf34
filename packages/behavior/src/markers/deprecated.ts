/** @deprecated Use {@link MarkerTraits}. */

/** @deprecated Use {@link MessageStyle}. */
export type { MessageStyle as Style } from './style.ts'
/** @deprecated Use {@link SECTION_COUNT}. */
export { SECTION_COUNT as SECTIONS } from './style.ts'
export type { MarkerTraits as Manner } from './traits.ts'
