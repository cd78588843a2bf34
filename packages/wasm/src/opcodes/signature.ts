/** Operand types, result type, NaN behavior and fuel cost of a numeric or vector instruction. */
export interface InstructionSignature {
  readonly params: readonly number[]
  /** The result's value type, or 0 if there is no result. */
  readonly result: number
  /** The result's float type (a `NAN_*` constant) if a NaN result must be canonicalized; otherwise 0. */
  readonly canonical: number
  /** The operands' float type (a `NAN_*` constant) if their NaN bits cannot affect the result; otherwise 0. */
  readonly ignores: number
  readonly cost: number
}

export type SignatureOverrides = Partial<InstructionSignature>
export type SignatureTable = (InstructionSignature | undefined)[]
