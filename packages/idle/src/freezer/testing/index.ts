/** A virtual display with simulated input, for tests and benchmarks. */

export { isXvfbInstalled, openTestDisplay, type TestDisplay } from './display.ts'
