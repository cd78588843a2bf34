import type { WasmErrorCode, WasmErrorDetails } from '../errors.ts'
import type { InstrumentResult, PassOptions } from '../pass.ts'

/** The worker's input. The buffer of `bytes` is transferred. */
export interface InstrumentRequest {
  readonly bytes: Uint8Array
  readonly options: PassOptions
}

/** The worker's reply. Errors lose their class between threads, so an admission error is sent as its fields. */
export type InstrumentReply =
  | { readonly kind: 'instrumented'; readonly instrumented: InstrumentResult }
  | {
      readonly kind: 'refused'
      readonly code: WasmErrorCode
      readonly message: string
      readonly details: WasmErrorDetails
    }
