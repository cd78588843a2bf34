/** Corrects formats such as `%ld` for an `int64_t`, or `%lld` for a `long`, which are right only if `long` has 64 bits. */
import { splitArguments, type TextModule } from './module.ts'

/** A call with variable arguments. The groups are the fixed parameters, and the rest of the line from the first argument on. */
const VARIADIC_CALL = /^ {2}(?:%\S+ = )?(?:call|invoke) [^@(]*\(([^()]*), \.\.\.\) @[^(]+\((.*)/
const CONVERSION = /(%[-+ #0']*(?:\d+|\*)?(?:\.(?:\d*|\*))?)(hh?|ll?|[jztLq])?([a-zA-Z%])/g

export function correctFormats(module: TextModule): void {
  for (const [index, line] of module.lines.entries()) {
    const [, fixed, rest] = VARIADIC_CALL.exec(line) ?? []
    if (fixed === undefined || rest === undefined) continue
    const [format = '', ...values] = splitArguments(rest).slice(fixed.split(',').length - 1)
    const name = /^ptr (?:noundef )?(@[\w.]+)$/.exec(format)?.[1]
    const [, size, text] = / constant \[(\d+) x i8\] c"([^"]*)"/.exec(module.definition(name)) ?? []
    if (text === undefined) continue
    const corrected = text.replace(CONVERSION, (all, start: string, length = '', letter: string) => {
      if (letter === '%' || letter === 'm') return all
      const type = values.splice(0, start.split('*').length).at(-1)?.split(' ')[0]
      if (!'diouxX'.includes(letter)) return all
      if (type === 'i64' && /^[lzt]$/.test(length)) return `${start}ll${letter}`
      return type === 'i32' && /^(?:ll|j)$/.test(length) ? `${start}l${letter}` : all
    })
    if (corrected === text || values.length > 0) continue
    const copy = `@${module.createName()}`
    const bytes = Number(size) + corrected.length - text.length
    module.add(`${copy} = private unnamed_addr constant [${bytes} x i8] c"${corrected}"`)
    module.lines[index] = line.replace(new RegExp(`${RegExp.escape(format)}(?=,)`), `ptr ${copy}`)
  }
}
