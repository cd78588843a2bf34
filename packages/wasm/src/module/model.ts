export const MODULE_HEADER = [0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00]
export const PAGE_BYTES = 65_536

export interface ByteRange {
  readonly start: number
  readonly end: number
}

export interface FunctionType {
  readonly params: Uint8Array
  readonly results: Uint8Array
}

export const NO_TYPES = new Uint8Array(0)

/** The kinds of import and export. */
export const KIND = { function: 0, table: 1, memory: 2, global: 3, tag: 4 } as const

export interface ModuleImport {
  readonly module: string
  readonly name: string
  readonly kind: number
  readonly offset: number
  /** Type index of a function; unused otherwise. */
  readonly typeIndex: number
}

export interface ModuleExport {
  readonly name: string
  readonly kind: number
  readonly index: number
  readonly offset: number
}

export interface SizeLimits {
  readonly min: number
  readonly max: number | null
  readonly imported: boolean
  readonly offset: number
}

export interface GlobalType {
  readonly type: number
  readonly mutable: boolean
  readonly imported: boolean
}

/** A constant expression: its bytes with the final `end`, and its value when it is one `i32.const`. */
export interface ConstantExpression extends ByteRange {
  readonly i32: number | null
}

export interface ElementSegment {
  readonly offset: number
  /** Segment flags (0–7), as in the binary format. */
  readonly flags: number
  /** Null for passive and declarative segments. */
  readonly at: ConstantExpression | null
  /** Function indices; −1 for null. */
  readonly items: Int32Array
}

export interface DataSegment {
  readonly offset: number
  readonly at: ConstantExpression | null
  readonly length: number
}

/** The decoded form of a module. Indices are validated, function bodies are not. Offsets are byte offsets in the module. */
export interface Module {
  readonly bytes: Uint8Array
  /** The encoded entries of each section, so that they can be copied without decoding. */
  readonly raw: ReadonlyMap<number, { readonly count: number; readonly start: number; readonly end: number }>
  readonly types: readonly FunctionType[]
  readonly imports: readonly ModuleImport[]
  /** Type index of every function, imported ones first. */
  readonly functions: readonly number[]
  readonly importedFunctions: number
  readonly table: SizeLimits | null
  readonly memory: SizeLimits | null
  readonly globals: readonly GlobalType[]
  readonly exports: readonly ModuleExport[]
  /** Index of the start function. */
  readonly start: number | null
  readonly elements: readonly ElementSegment[]
  /** Null if the module has no data count section. */
  readonly dataCount: number | null
  readonly bodies: readonly ByteRange[]
  readonly data: readonly DataSegment[]
}

/** Returns the type of a function, or undefined if there is no such function. */
export function typeOfFunction(
  module: Pick<Module, 'types' | 'functions'>,
  index: number,
): FunctionType | undefined {
  return module.types[module.functions[index] ?? -1]
}

/** Returns a key that is equal for equal function types. */
export function signatureKey({ params, results }: FunctionType): string {
  return `${params}>${results}`
}

export function findExport(module: Module, name: string, kind: number = KIND.function): number | undefined {
  return module.exports.find((one) => one.name === name && one.kind === kind)?.index
}

export const SECTION_ID = {
  custom: 0,
  type: 1,
  import: 2,
  function: 3,
  table: 4,
  memory: 5,
  global: 6,
  export: 7,
  start: 8,
  element: 9,
  code: 10,
  data: 11,
  dataCount: 12,
  tag: 13,
} as const
