// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link isXvfbInstalled}. */
export { isXvfbInstalled as isXvfbThere } from './display.ts'
