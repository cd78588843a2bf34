/** Checks the library functions that produce a `long`, by calling their counterparts for `long long`. */
import type { TextModule } from './module.ts'
import { DOES_NOT_FIT } from './operations.ts'

interface Counterpart {
  /** The name in the message. */
  readonly label: string
  readonly wideName: string
  readonly parameters: readonly string[]
  readonly isSigned: boolean
  /** Whether the function reports a number beyond its type, which a 64-bit system would too. */
  readonly saturates?: boolean
  /** Whether the function stores the number in its second argument, and returns its first. */
  readonly isExtraction?: boolean
}

const STRING = 'ERKNS_12basic_stringIcNS_11char_traitsIcEENS_9allocatorIcEEEEPmi'
const EXTRACTION = '_ZNSt3__113basic_istreamIcNS_11char_traitsIcEEErsER'
const PARSER = ['ptr', 'ptr', 'i32']
const FLOATS = [
  ['f', 'float', 'f32'],
  ['', 'double', 'f64'],
  ['l', 'fp128', 'f128'],
] as const

const COUNTERPARTS: ReadonlyMap<string, Counterpart> = new Map<string, Counterpart>([
  ['atol', { label: 'atol', wideName: 'atoll', parameters: ['ptr'], isSigned: true }],
  ['ftell', { label: 'ftell', wideName: 'ftello', parameters: ['ptr'], isSigned: true }],
  ...['strtol', 'strtoul', 'wcstol', 'wcstoul'].map((label): [string, Counterpart] => [
    label,
    { label, wideName: `${label}l`, parameters: PARSER, isSigned: !label.includes('u'), saturates: true },
  ]),
  ...['lround', 'lrint'].flatMap((label) =>
    FLOATS.flatMap(([suffix, type, intrinsic]): [string, Counterpart][] => {
      const common = { label, parameters: [type], isSigned: true }
      return [
        [label + suffix, { ...common, wideName: `l${label}${suffix}` }],
        [`llvm.${label}.i32.${intrinsic}`, { ...common, wideName: `llvm.l${label}.i64.${intrinsic}` }],
      ]
    }),
  ),
  ...['stol', 'stoul'].map((name): [string, Counterpart] => [
    `_ZNSt3__1${name.length}${name}${STRING}`,
    {
      label: `std::${name}`,
      wideName: `_ZNSt3__1${name.length + 1}${name}l${STRING}`,
      parameters: PARSER,
      isSigned: name === 'stol',
    },
  ]),
  ...(['lx', 'my'] as const).map(([narrow, wide]): [string, Counterpart] => [
    EXTRACTION + narrow,
    {
      label: 'operator>>',
      wideName: EXTRACTION + wide,
      parameters: ['ptr', 'ptr'],
      isSigned: narrow === 'l',
      saturates: true,
      isExtraction: true,
    },
  ]),
])

/** The message for the next call of `scanf`, which runtime/patches/libc/16-scanf-long.patch reads and clears. */
const SCANF_MESSAGE = '@__askee_scanf_message'

export function checkLibraryCalls(module: TextModule): void {
  for (const [index, line] of module.lines.entries()) {
    const [, name] = /^ {2}(?:%\S+ = )?(?:call|invoke) [^@]*@([\w.]+)\(/.exec(line) ?? []
    if (name === undefined || module.defines(`@${name}`)) continue
    const counterpart = COUNTERPARTS.get(name)
    if (counterpart !== undefined) {
      const message = module.addMessage(`${DOES_NOT_FIT}: the result of ${counterpart.label}`, index)
      const wrapper = addWrapper(module, counterpart, message)
      // The call's attributes may promise that it returns.
      module.lines[index] = line.replace(`@${name}(`, `${wrapper}(`).replace(/\) #\d+/, ')')
    } else if (/^v?[fs]?scanf$/.test(name)) {
      const message = module.addMessage(`${DOES_NOT_FIT}: a number that ${name} read`, index)
      module.declare(SCANF_MESSAGE, `${SCANF_MESSAGE} = weak hidden global ptr null`)
      module.lines[index] = `  store ptr ${message}, ptr ${SCANF_MESSAGE}\n${line}`
    }
  }
}

/** Adds a function that calls the counterpart and checks its result. Returns its name. */
function addWrapper(module: TextModule, counterpart: Counterpart, message: string): string {
  const { wideName, parameters, isSigned, saturates, isExtraction } = counterpart
  const name = `@${module.createName()}`
  const resultType = isExtraction ? 'ptr' : 'i64'
  module.declare(`@${wideName}`, `declare ${resultType} @${wideName}(${parameters.join(', ')})`)
  const list = parameters.map((type, index) => `${type} %p${index}`).join(', ')
  // A stream that has failed leaves the variable as it is.
  const call = isExtraction
    ? `%slot = alloca i64
  %old = load volatile i32, ptr %p1
  %frozen = freeze i32 %old
  %extended = sext i32 %frozen to i64
  store i64 %extended, ptr %slot
  %stream = call ptr @${wideName}(ptr %p0, ptr %slot)
  %wide = load i64, ptr %slot`
    : `%wide = call i64 @${wideName}(${list})`
  // The limits of 64 bits become those of 32. The unsigned limit is −1, which needs no change.
  const isLimit = (limit: bigint): string => (saturates && isSigned ? `%wide, ${limit}` : '0, 1')
  module.add(`define internal ${isExtraction ? 'ptr' : 'i32'} ${name}(${list}) alwaysinline {
  ${call}
  %isMaximum = icmp eq i64 ${isLimit(2n ** 63n - 1n)}
  %isMinimum = icmp eq i64 ${isLimit(-(2n ** 63n))}
  %capped = select i1 %isMaximum, i64 ${2 ** 31 - 1}, i64 %wide
  %value = select i1 %isMinimum, i64 ${-(2 ** 31)}, i64 %capped
${module.requireFit('i64', '%value', isSigned, message)}  %narrow = trunc i64 %value to i32
  ${isExtraction ? 'store i32 %narrow, ptr %p1\n  ret ptr %stream' : 'ret i32 %narrow'}
}`)
  return name
}
