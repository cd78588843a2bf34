/**
 * - `any`: votes count whatever engine they come from
 * - `diverse`: a result counts only when nodes with at least two engines agree on it, so that a fault of one engine, which
 *   all its honest nodes share, cannot pass for the right answer
 */
export type EnginePolicy = 'any' | 'diverse'
