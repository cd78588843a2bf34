import type { WasmErrorCode, WasmErrorDetails } from '../errors.ts'
import type { InstrumentationOptions, InstrumentationResult } from '../pass.ts'

/** The worker's input. The buffer of `bytes` is transferred. */
export interface InstrumentationRequest {
  readonly bytes: Uint8Array
  readonly options: InstrumentationOptions
}

/** The worker's reply. Errors lose their class between threads, so an admission error is sent as its fields. */
export type InstrumentationReply =
  | { readonly kind: 'instrumented'; readonly instrumented: InstrumentationResult }
  | {
      readonly kind: 'refused'
      readonly code: WasmErrorCode
      readonly message: string
      readonly details: WasmErrorDetails
    }
