/**
 * Which WebAssembly engines must agree on a result.
 * - `any`: votes count regardless of their engine
 * - `diverse`: at least two engines must agree, so that a bug in one engine cannot produce an accepted result
 */
export type EnginePolicy = 'any' | 'diverse'
