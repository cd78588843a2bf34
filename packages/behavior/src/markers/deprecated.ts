// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link MessageStyle}. */
export type { MessageStyle as Style } from './style.ts'
/** @deprecated Use {@link SECTION_COUNT}. */
export { SECTION_COUNT as SECTIONS } from './style.ts'
/** @deprecated Use {@link MarkerTraits}. */
export type { MarkerTraits as Manner } from './traits.ts'
