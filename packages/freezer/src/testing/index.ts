/** A virtual display with simulated input, for tests and benchmarks. */

export * from '../../compat/testing.ts'
export { isXvfbInstalled, openTestDisplay, type TestDisplay } from './display.ts'
