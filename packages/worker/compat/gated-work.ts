// The entry point `@askee/worker/gated-work`, with the exports that have moved to other files.
export {
  type ConsentCheckedOperationsComponents,
  type Permit,
  toWorkRequest,
} from '../src/execution/consent-guard.ts'
export type { FetchOptions } from '../src/execution/gated-downloads.ts'
export * from '../src/execution/gated-work.ts'
