/**
 * The limits that a module must meet to pass admission, in version 1. They are low enough that V8 and wasmtime accept every
 * admitted module after instrumentation. They also keep the time for admission linear in the size of the module.
 */
export const ADMISSION_LIMITS = {
  /** Maximum module size. */
  moduleBytes: 128 * 1024 * 1024,
  /**
   * After instrumentation, a module may have this size or `growth` times its original size, whichever is larger.
   * A resumable task is allowed these 48 MiB once more, on top of that limit.
   */
  instrumentedBytes: 48 * 1024 * 1024,
  growth: 3,
  types: 10_000,
  imports: 10_000,
  /** Maximum number of functions, including imported ones. */
  functions: 100_000,
  globals: 10_000,
  exports: 100_000,
  dataSegments: 50_000,
  elementSegments: 10_000,
  /** Maximum number of items in one element segment. */
  elementItems: 1_000_000,
  /** Maximum initial table size. */
  tableElements: 1_000_000,
  /** Maximum memory size, in pages of 64 KiB. */
  memoryPages: 65_536,
  params: 128,
  results: 64,
  /** Maximum number of parameters and declared locals in one function. */
  locals: 10_000,
  /** Maximum size of one function body. */
  bodyBytes: 1024 * 1024,
  /** Maximum size of a function body after instrumentation. V8 accepts 7,654,321 bytes. */
  instrumentedBodyBytes: 7_500_000,
  /** Maximum nesting depth of blocks. */
  nesting: 4_096,
  branchTargets: 16_384,
  /** Maximum size of an import or export name. */
  nameBytes: 10_000,
} as const
