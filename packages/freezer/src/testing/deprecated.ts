export { /** @deprecated */ isXvfbInstalled as isXvfbThere } from './display.ts'
