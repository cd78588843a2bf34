/** Checks arithmetic, shifts and implicit conversions of `long` and `unsigned long`, and removes the sanitizers' other checks. */
import { hasWordMask, isMasked, isSeed, isWidened } from './masks.ts'
import type { SourceLocation, TextModule } from './module.ts'
import {
  type Check,
  type CType,
  keepCheck,
  parseCheck,
  removeCheck,
  restoreArithmetic,
} from './sanitizers.ts'
import type { Sources } from './sources.ts'

export const DOES_NOT_FIT = 'a value does not fit into a long'
const OVERFLOWED = 'a long overflowed'
const SHIFTED_TOO_FAR = 'a long was shifted too far'

/** Programs let these wrap on purpose, in hashes and to count down, and their size is known to vary. */
const SIZE_TYPES = /size_t|size_type|uintptr_t/
const ARITHMETIC = / = (add|sub|mul) i32 ([%\w.-]+), ([%\w.-]+)$/
/** The algorithms of C++'s library that sum the program's own values. */
const SUMMING_HEADER = /__numeric[\\/](?:accumulate|inner_product|partial_sum|reduce|transform_reduce)\.h$/
/** The smallest constant that is taken for part of a hash, if it is odd and has the suffix `UL`. */
const MIN_HASH_CONSTANT = 2 ** 16

export class OperationChecker {
  /** The names of `long` that the module uses. */
  readonly longNames = new Set<string>()
  /** `FILE:LINE` for the operations that are evaluated when the program runs, rather than by the compiler. */
  readonly evaluatedLines = new Set<string>()
  readonly #module: TextModule
  readonly #sources: Sources
  readonly #wraps: boolean
  /** The unsigned values of the current function that stand for signed ones. */
  readonly #signedValues = new Set<string>()
  /** The values of the current function that may be `unsigned long` only because of a constant, as in `hash * 2654435761UL`. */
  readonly #hashValues = new Set<string>()
  #hasWordMask = false

  /** @param wraps whether the other signed types wrap, as with `-fwrapv` */
  constructor(module: TextModule, sources: Sources, wraps: boolean) {
    this.#module = module
    this.#sources = sources
    this.#wraps = wraps
  }

  run(): void {
    const module = this.#module
    for (const index of module.lines.keys()) {
      if (module.original(index).startsWith('define ')) {
        this.#signedValues.clear()
        this.#hashValues.clear()
        this.#hasWordMask = hasWordMask(module, index)
      }
      const check = parseCheck(module, index)
      if (check === undefined) continue
      for (const { name, canonical } of [check.type, check.target])
        if (canonical === 'long') this.longNames.add(name)
      const at = module.locate(index)
      const isEvaluated = this.#handle(check, at)
      if (isEvaluated && at !== undefined) this.evaluatedLines.add(`${at.file}:${at.line}`)
    }
  }

  /** Returns false if the compiler has evaluated the operation, and it is too late to check it. */
  #handle(check: Check, at: SourceLocation | undefined): boolean {
    const isOwnCode =
      at !== undefined && (!this.#sources.isSystemFile(at.file) || SUMMING_HEADER.test(at.file))
    const { handler, type, target } = check
    const { canonical, name } = handler === 'implicit_conversion' ? target : type
    // A product of two variables is a count, such as that of all pairs. A hash multiplies by a constant.
    const isCount =
      handler === 'mul_overflow' && [check.first, check.second].every(({ value }) => value.startsWith('%'))
    const checksUnsigned =
      canonical === 'unsigned long' && (isCount || !SIZE_TYPES.test(name)) && isOwnCode && !this.#hasWordMask
    if (handler === 'shift_out_of_bounds') return this.#checkShift(check, at, checksUnsigned)
    if (handler === 'implicit_conversion') {
      if (isSeed(this.#module, check.next, check.second.value)) removeCheck(this.#module, check)
      else if (canonical === 'long' && type.canonical === 'unsigned int')
        keepCheck(this.#module, check, DOES_NOT_FIT)
      else this.#checkConversion(check, checksUnsigned)
    } else if (handler === 'float_cast_overflow') {
      if (hasSizeOfLong(target)) keepCheck(this.#module, check, DOES_NOT_FIT)
      else removeCheck(this.#module, check)
    } else if (canonical === 'long') keepCheck(this.#module, check, OVERFLOWED)
    else this.#checkArithmetic(check, checksUnsigned, isOwnCode)
    return true
  }

  #checkArithmetic(check: Check, checksUnsigned: boolean, isOwnCode: boolean): void {
    const { handler, type, first, second, branch } = check
    removeCheck(this.#module, check)
    const result = restoreArithmetic(this.#module, check, this.#wraps || !type.isSigned)
    if (result === undefined || type.canonical !== 'unsigned long') return
    const operator = handler === 'negate_overflow' ? 'sub' : handler.slice(0, 3)
    const operands = [this.#extend(first.value), this.#extend(second.value)]
    if (operator !== 'sub' && [first, second].some(({ value }) => this.#isHash(value)))
      this.#hashValues.add(result)
    // Even a size or a negative value shows its 32 bits then, as in `int64_t gap = length - longer`.
    else if (isOwnCode && isWidened(this.#module, branch, result))
      this.#requireExact(check, operator, operands, false, OVERFLOWED, { allowsNegative: false })
    // It wraps below 0 with 64 bits too.
    else if (operator === 'sub') this.#signedValues.add(result)
    else if (checksUnsigned && !isMasked(this.#module, branch, result))
      this.#requireExact(check, operator, operands, false, OVERFLOWED)
  }

  #checkShift(check: Check, at: SourceLocation | undefined, checksUnsigned: boolean): boolean {
    const { type, first, second, next } = check
    if (hasSizeOfLong(type)) keepCheck(this.#module, check, SHIFTED_TOO_FAR)
    else removeCheck(this.#module, check)
    // Clang leaves out the instruction if both operands are constants, and then only the source shows the direction.
    const isFolded = !first.value.startsWith('%') && !second.value.startsWith('%')
    const [, result, shifted] = /^ {2}(%\S+) = shl i32 ([^,]+),/.exec(this.#module.original(next)) ?? []
    const isLeft = isFolded
      ? at !== undefined && this.#sources.read(at.file).text.startsWith('<<', this.#sources.offsetOf(at))
      : shifted === first.value
    const isSigned = type.canonical === 'long'
    if (
      isLeft &&
      (isSigned || (checksUnsigned && !isFolded && !isMasked(this.#module, next, result ?? '')))
    ) {
      // `~0UL << n` makes a mask with any size.
      const value = isSigned ? `sext i32 ${first.value}` : this.#extend(first.value)
      const count = `${second.type === 'i32' ? 'zext' : 'bitcast'} ${second.type} ${second.value}`
      this.#requireExact(check, 'shl', [value, count], isSigned, SHIFTED_TOO_FAR)
    }
    return !isFolded || isLeft || Number(second.value) > 31
  }

  #checkConversion(check: Check, checksUnsigned: boolean): void {
    const { type, target, first, second } = check
    const isSigned = target.canonical === 'long'
    removeCheck(this.#module, check)
    if (type.isSigned && first.type === 'i32' && target.canonical === 'unsigned long')
      this.#signedValues.add(second.value)
    if (first.type !== 'i32' && (isSigned || checksUnsigned))
      this.#requireFit(check, first.type, first.value, isSigned, DOES_NOT_FIT)
    else if (isSigned) this.#checkMixedArithmetic(check)
  }

  /** `total += length` is computed as `unsigned long` if `length` is unsigned, and the result is converted to `long`. */
  #checkMixedArithmetic(check: Check): void {
    const module = this.#module
    const definition = (value: string): string =>
      (value.startsWith('%') && module.lines[module.findBefore(check.branch, `  ${value} = `)]) || ''
    const [, operator, left = '', right = ''] = ARITHMETIC.exec(definition(check.first.value)) ?? []
    if (operator === undefined) return
    // A compound assignment converts its left operand without a check.
    const address = / = load (?:volatile )?i32, (.*), align/.exec(definition(left))?.[1]
    if (module.original(check.next).includes(` i32 ${check.first.value}, ${address}, align`))
      this.#signedValues.add(left)
    if (!this.#signedValues.has(left) && !this.#signedValues.has(right)) return
    // A part of the expression may be negative too.
    const extend = (value: string): string =>
      ARITHMETIC.test(definition(value)) ? `sext i32 ${value}` : this.#extend(value)
    this.#requireExact(check, operator, [extend(left), extend(right)], true, OVERFLOWED)
  }

  #isHash(value: string): boolean {
    return (
      this.#hashValues.has(value) ||
      (Math.abs(Number(value)) >= MIN_HASH_CONSTANT &&
        Number(value) % 2 !== 0 &&
        !this.#signedValues.has(value))
    )
  }

  /** Returns the instruction, without its target type, that gives an unsigned value its 64 bits. */
  #extend(value: string): string {
    return `${this.#signedValues.has(value) || !value.startsWith('%') ? 'sext' : 'zext'} i32 ${value}`
  }

  /** Repeats an operation with 64 bits, and requires that its result fits. */
  #requireExact(
    check: Check,
    operator: string,
    [left, right]: readonly string[],
    isSigned: boolean,
    cause: string,
    { allowsNegative = true } = {},
  ): void {
    const name = `%${this.#module.createName()}`
    this.#module.lines[check.next - 1] +=
      `\n  ${name}.left = ${left} to i64\n  ${name}.right = ${right} to i64\n  ${name} = ${operator} i64 ${name}.left, ${name}.right`
    // Without its sign bit, a negative result is far too large.
    if (!allowsNegative)
      this.#module.lines[check.next - 1] += `\n  ${name}.unsigned = and i64 ${name}, ${2n ** 63n - 1n}`
    this.#requireFit(check, 'i64', allowsNegative ? name : `${name}.unsigned`, isSigned, cause)
  }

  #requireFit(
    { call, next, bundle }: Check,
    type: string,
    value: string,
    isSigned: boolean,
    cause: string,
  ): void {
    const message = this.#module.addMessage(
      isSigned ? cause : cause.replace('a long', 'an unsigned long'),
      call,
    )
    this.#module.lines[next - 1] += `\n${this.#module.requireFit(type, value, isSigned, message, bundle)}`
  }
}

function hasSizeOfLong({ canonical }: CType): boolean {
  return canonical === 'long' || canonical === 'unsigned long'
}
