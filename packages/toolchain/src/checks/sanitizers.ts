/**
 * Reads the checks that clang's sanitizers generate. They mark each operation with its C types, which LLVM code otherwise lacks.
 * Their own list of types cannot select `long`: it misses typedefs, and does not apply to shifts and floats.
 */
import { decodeText, splitArguments, type TextModule } from './module.ts'

export const SANITIZERS: string = [
  ...['signed-integer-overflow', 'unsigned-integer-overflow', 'shift-exponent', 'float-cast-overflow'],
  ...[
    'implicit-integer-sign-change',
    'implicit-signed-integer-truncation',
    'implicit-unsigned-integer-truncation',
  ],
].join(',')

const HANDLER = /^ {2}call void @__ubsan_handle_(\w+)\(ptr (@\d+), (.*)/
/** These are `long` in glibc. */
const FAST_TYPES = /^'(?:std::)?int_fast(?:16|32)_t'/

export interface CType {
  /** As the source spells it. */
  readonly name: string
  /** Without typedefs. */
  readonly canonical: string
  readonly isSigned: boolean
}

interface Operand {
  /** The type in LLVM, such as `i64`. */
  readonly type: string
  readonly value: string
}

/** One check: a branch, and a block that calls a handler and then continues. */
export interface Check {
  /** Such as `add_overflow`. */
  readonly handler: string
  /** The type of the operation, or of the value before a conversion. */
  readonly type: CType
  /** The type after a conversion. */
  readonly target: CType
  /** The left operand, or the value before a conversion. */
  readonly first: Operand
  /** The right operand, or the value after a conversion. */
  readonly second: Operand
  /** The indices of the lines with the branch, with the call, and with the first instruction after the check. */
  readonly branch: number
  readonly call: number
  readonly next: number
  /** The operand bundle that a call needs inside a C++ `catch`. */
  readonly bundle: string
}

/** Returns the check whose handler is called in this line, if any. */
export function parseCheck(module: TextModule, call: number): Check | undefined {
  const [, handler, data, rest = ''] = HANDLER.exec(module.original(call)) ?? []
  if (handler === undefined) return undefined
  // The data has the source file, and then the types.
  const [, ...descriptors] = module.definition(data).match(/(?<=ptr )@[\w.]+/g) ?? []
  const [type, target = type] = descriptors.map((name) => parseType(module.definition(name))) as [
    CType,
    CType?,
  ]
  const branch = module.findBefore(call, '  br i1 ')
  const [first, second = first] = splitArguments(rest).map((operand): Operand => {
    const value = operand.slice('i32 '.length)
    // A value of more than 32 bits is stored, and passed by its address.
    for (let line = branch; line < call; line++) {
      if (!module.original(line).startsWith(`  ${value} = ptrtoint `)) continue
      const [, type = '', stored = ''] = /store (\S+) (.+), ptr %/.exec(module.original(line - 1)) ?? []
      return { type, value: stored }
    }
    return { type: 'i32', value }
  }) as [Operand, Operand?]
  const [bundle = ''] = / \[ "funclet".*? \]/.exec(rest) ?? []
  return { handler, type, target, first, second, branch, call, next: call + 4, bundle }
}

/** Parses a descriptor, whose text is `'long'` or `'count_t' (aka 'long')`. */
function parseType(descriptor: string): CType {
  const [, info = '0', escaped = ''] = /i16 (\d+), \[\d+ x i8\] c"(.*)"/.exec(descriptor) ?? []
  const text = decodeText(escaped).replace(/\b(?:const|volatile) /g, '')
  const [name = '', canonical = name] = Array.from(text.matchAll(/'(.*?)'/g), ([, quoted]) => quoted)
  return { name, canonical: FAST_TYPES.test(text) ? 'long' : canonical, isSigned: Number(info) % 2 === 1 }
}

/** Makes the check's failure end the task. */
export function keepCheck(module: TextModule, check: Check, cause: string): void {
  const { branch, call, bundle } = check
  module.lines.fill('', branch + 3, call)
  module.lines[call] = `  call void @askee.fail(ptr ${module.addMessage(cause, call)})${bundle}`
}

/** The handler's block stays, because a later instruction may name it as a predecessor. */
export function removeCheck(module: TextModule, { branch, call }: Check): void {
  module.lines[branch] = module.original(branch).replace(/br i1 \S+,/, 'br i1 true,')
  module.lines.fill('', branch + 3, call + 1)
}

/**
 * Replaces the four instructions of a removed check that compute a result and its overflow by the plain operation.
 * @returns the name of the result, or undefined if the check is of another kind
 */
export function restoreArithmetic(module: TextModule, { branch }: Check, wraps: boolean): string | undefined {
  const [, operator, type, rest] =
    /@llvm\.[su](\w+)\.with\.overflow\.(\w+)\((.*)/.exec(module.original(branch - 4)) ?? []
  if (rest === undefined) return undefined
  const [left, right] = splitArguments(rest).map((operand) => operand.slice(`${type} `.length))
  const result = /%\S+/.exec(module.original(branch - 3))?.[0]
  module.lines.fill('', branch - 4, branch)
  module.lines[branch - 3] = `  ${result} = ${operator}${wraps ? '' : ' nsw'} ${type} ${left}, ${right}`
  return result
}
