/** @deprecated Use {@link isXvfbInstalled}. */
export { isXvfbInstalled as isXvfbThere } from './display.ts'
