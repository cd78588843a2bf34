import { AskeeError } from '@askee/core'

/** The reasons for rejecting a module. docs/reference/determinism.md explains each code. */
export const WASM_ERROR_CODES = [
  'wasm/malformed',
  'wasm/invalid',
  'wasm/too-large',
  'wasm/threads',
  'wasm/relaxed-simd',
  'wasm/gc',
  'wasm/memory64',
  'wasm/multi-memory',
  'wasm/exceptions',
  'wasm/tail-call',
  'wasm/reference-types',
  'wasm/extended-const',
  'wasm/unknown-import',
  'wasm/memory-unbounded',
  'wasm/memory-limit',
  'wasm/missing-export',
  'wasm/ambiguous-entry',
  'wasm/reserved-export',
  'wasm/segment-out-of-bounds',
  'wasm/not-checkpointable',
] as const

export type WasmErrorCode = (typeof WASM_ERROR_CODES)[number]

export interface WasmErrorDetails {
  /** Byte offset of the violation in the module. */
  readonly offset: number
  /** For `wasm/memory-limit`: the memory with which the module starts. */
  readonly initialMemoryBytes?: number
}

export type WasmError = AskeeError<WasmErrorCode, WasmErrorDetails>

export function isAdmissionError(error: unknown): error is WasmError {
  return error instanceof AskeeError && (WASM_ERROR_CODES as readonly string[]).includes(error.code)
}

/** Invisible characters, and those that change how surrounding text is displayed, such as bidirectional controls. */
const INVISIBLE = /[\p{C}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/gu
/** Maximum length, in UTF-16 code units, of an import or export name in an error message. */
const NAME_SHOWN = 100

/** Quotes and truncates a name from a module for use in a message. */
export function quoteName(name: string): string {
  return JSON.stringify(name.length > NAME_SHOWN ? `${name.slice(0, NAME_SHOWN)}…` : name)
}

/**
 * Throws an admission error with the violation and its offset. Parts of the text come from the module, so control and
 * invisible characters are escaped.
 */
export function refuseModule(
  code: WasmErrorCode,
  offset: number,
  offence: string,
  details: Omit<WasmErrorDetails, 'offset'> = {},
): never {
  const escaped = (character: string): string => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`
  const text = `${offence} at byte ${offset}`.replace(INVISIBLE, escaped)
  throw new AskeeError<WasmErrorCode, WasmErrorDetails>(code, text, { offset, ...details })
}

/** Rejects a reference to something that the module does not define. */
export function refuseMissing(offset: number, reference: string): never {
  refuseModule('wasm/invalid', offset, `${reference}, which does not exist,`)
}
