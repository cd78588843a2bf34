/** Checks explicit casts from 64 bits to `long`. No sanitizer marks them, so the source must show the type of a truncation. */
import { isSeed } from './masks.ts'
import type { TextModule } from './module.ts'
import { DOES_NOT_FIT } from './operations.ts'
import type { Sources } from './sources.ts'

const TRUNCATION = /^ {2}(%\S+) = trunc (i64|i128) (%\S+) to i32,/
const STANDARD_NAMES = '(?:signed\\s+)?long(?:\\s+int)?|(?:std::)?(?:ssize_t|ptrdiff_t|streamsize)'
/** In `(long)(int32_t)x`, the truncation belongs to the inner cast. */
const NARROW_CAST = '\\((?:\\s*\\b(?:(?:un)?signed|int|short|char|u?int(?:8|16|32)_t)\\b)+\\s*\\)'
/** A name or a member in an operand, or the bracket that opens a part of it. */
const OPERAND_PART = /\s*(?:[([]|(?:\.|->|::)\s*\w+)/y

/** The positions of a cast's first character, and of the end of its operand. */
type Range = readonly [start: number, end: number]

/** @param longNames the typedefs of `long` */
export function checkCasts(module: TextModule, sources: Sources, longNames: ReadonlySet<string>): void {
  const type = `(?:const\\s+)?(?:${[STANDARD_NAMES, ...longNames.values().map(RegExp.escape)].join('|')})`
  const pattern = new RegExp(
    `\\(\\s*${type}\\s*\\)(?!\\s*${NARROW_CAST})[\\s*&+~-]*\\w*|\\bstatic_cast\\s*<\\s*${type}\\s*>|(?<!\\w|unsigned\\s+)${type}(?=\\()`,
    'g',
  )
  const castsByFile = new Map<string, Range[]>()
  for (let index = 0; index < module.lines.length; index++) {
    const [, result, wideType = '', value = ''] = TRUNCATION.exec(module.original(index)) ?? []
    const at = result === undefined ? undefined : module.locate(index)
    if (at === undefined || sources.isSystemFile(at.file)) continue
    const casts = castsByFile.getOrInsertComputed(at.file, () =>
      findCasts(sources.read(at.file).text, pattern),
    )
    // In C the instruction has the location of the cast, and in C++ that of the operand.
    const offset = sources.offsetOf(at)
    const cast = casts.findLast(([start, end]) => start <= offset && offset < end)
    if (cast === undefined || isSeed(module, index + 1, result as string)) continue
    // A value that the operand itself uses comes from another conversion, as in `(long)(x + (int)y)`.
    const use = module.locate(findUse(module, index, result as string))
    const useOffset = use?.file === at.file ? sources.offsetOf(use) : -1
    if ((cast[0] < useOffset && useOffset < cast[1]) || isInCatch(module, index)) continue
    const message = module.addMessage(DOES_NOT_FIT, index)
    module.lines[index] = module.requireFit(wideType, value, true, message) + module.lines[index]
  }
}

function findCasts(text: string, pattern: RegExp): Range[] {
  return Array.from(text.matchAll(pattern), (match): Range => {
    let end = match.index + match[0].length
    for (OPERAND_PART.lastIndex = end; OPERAND_PART.test(text); OPERAND_PART.lastIndex = end) {
      end = OPERAND_PART.lastIndex
      for (let depth = Number('(['.includes(text.charAt(end - 1))); depth > 0 && end < text.length; end++)
        depth += Number('(['.includes(text.charAt(end))) - Number(')]'.includes(text.charAt(end)))
    }
    return [match.index, end]
  })
}

/** Returns the index of the first line after `index` that uses a value, or of the function's end. */
function findUse(module: TextModule, index: number, value: string): number {
  const use = new RegExp(`${RegExp.escape(value)}(?![\\w.])|^}`)
  let at = index + 1
  while (!use.test(module.original(at))) at++
  return at
}

/** A call in a C++ `catch` must name that block, which the line of a truncation does not show. */
function isInCatch(module: TextModule, index: number): boolean {
  const tokens = new Set<string>()
  for (let at = module.findBefore(index, 'define '); module.original(at) !== '}'; at++) {
    const line = module.original(at)
    if (at < index && line.includes(' = catchpad ')) tokens.add(line.slice(2, line.indexOf(' = ')))
    if (at > index && tokens.has(/(?:token|catchret from) (%[\w.]+)/.exec(line)?.[1] ?? '')) return true
  }
  return false
}
