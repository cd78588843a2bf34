export { /** @deprecated */ isXvfbInstalled as isXvfbThere } from '../src/testing/display.ts'
