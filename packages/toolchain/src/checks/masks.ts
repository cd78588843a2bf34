/** Recognizes portable code, such as the Mersenne Twister, which lets an `unsigned long` wrap and then drops the high bits. */
import type { TextModule } from './module.ts'

/** A mask of 31 or 32 bits. */
const WORD_MASK = / = and i32 [^,]+, (?:-1|2147483647),/
/** The instructions whose low bits depend only on those of their operands. */
const MODULAR = /^ {2}(%\S+) = (?:add|sub|mul|shl|x?or|extractvalue|call .*\.with\.overflow\.)/
/** An expression and the checks of its parts take fewer lines. */
const MAX_LINES = 200

/** Whether the function that begins in this line has a mask for the size of a word. */
export function hasWordMask(module: TextModule, start: number): boolean {
  for (let at = start; module.original(at) !== '}'; at++) if (WORD_MASK.test(module.original(at))) return true
  return false
}

/** Whether the expression that computes `value` in this line goes on to mask it, or to reduce it modulo a power of two. */
export function isMasked(module: TextModule, index: number, value: string): boolean {
  const values = new Set([value])
  for (let at = index + 1; at < index + MAX_LINES && module.original(at) !== '}'; at++) {
    const line = module.original(at)
    if (!line.match(/%[\w.]+/g)?.some((name) => values.has(name))) continue
    const divisor = Number(/ = urem i32 [^,]+, (-?\d+)/.exec(line)?.[1]) >>> 0
    if (/ = (?:and|trunc) i32 /.test(line) || Number.isInteger(Math.log2(divisor))) return true
    values.add(MODULAR.exec(line)?.[1] ?? value)
  }
  return false
}

/** Whether the first use of `value` after this line converts it, as an unsigned number, to 64 bits or to a float. */
export function isWidened(module: TextModule, index: number, value: string): boolean {
  for (let at = index + 1; at < index + MAX_LINES && module.original(at) !== '}'; at++) {
    const line = module.original(at)
    const isCheck = line.includes('!nosanitize')
    if (!isCheck && line.match(/(?<!^ {2})%[\w.]+/g)?.includes(value))
      return / = (?:zext|uitofp) i32 /.test(line)
  }
  return false
}

/** Whether this line passes `value` to `srand48`, which uses only 32 bits of its `long`. */
export function isSeed(module: TextModule, index: number, value: string): boolean {
  return /@srand48(?:_r)?\(i32 (?:noundef )?([^,)]+)/.exec(module.original(index))?.[1] === value
}
