/** Writes Python's values as JSON. docs/reference/record-format.md, "Plain values", specifies the result. */
import { KIB, MIB } from '@askee/core/units'
import { type Elements, readElements, readShape } from './arrays.ts'
import { check, type Data, fieldsOf, isNode, MAX_DEPTH, type Node, node, unlessMalformed } from './data.ts'
import { readMessage } from './message.ts'
import { interpretObject, type LargeValues } from './objects.ts'
import { MAX_INTEGER_BYTES } from './pickle.ts'

const MAX_VALUE_LENGTH = 32 * MIB
/** A longer object that several calls of a batch share is written only once. */
const MAX_REPEATED_LENGTH = 16 * KIB

/** The tags that stand for their first field, and for their second. */
const FIRST_FIELD = new Set('namespace scalar matrix recarray index range-index date uuid path'.split(' '))
const SECOND_FIELD = new Set('defaultdict typed-list record object enum nullable structured'.split(' '))

class TooLarge extends Error {}

export function formatOmitted(reason: string): string {
  return `{"$omitted":${formatText(reason)}}`
}

/** Also escapes the characters at which some programs split lines, or which a terminal interprets. */
export function formatText(text: string): string {
  return JSON.stringify(text).replace(
    /[\x7f-\x9f\u2028\u2029]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

/** The shortest text that gives the same float again, and that Python does not take for an integer. */
function formatFloat(value: number): string {
  if (!Number.isFinite(value)) return `{"$float":"${value}"}`
  const text = Object.is(value, -0) ? '-0' : String(value)
  return /[.e]/.test(text) ? text : `${text}.0`
}

/** Formats the items, or the values, of one task. */
export class JsonFormatter {
  readonly #largeValues: LargeValues | undefined
  /** The text that a further occurrence of an object gets. */
  readonly #repeats = new Map<Data, string>()
  /** How many characters the task, and the present value, may still have. */
  #taskBudget: number
  #valueBudget = 0

  /**
   * @param budget the total length of all values, since a few bytes can describe a huge value
   * @param largeValues given for the values of a pickle, which may share objects and contain themselves
   */
  constructor(budget: number, largeValues?: LargeValues) {
    this.#taskBudget = budget
    this.#largeValues = largeValues
  }

  format(data: Data): string {
    if (this.#taskBudget <= 0) return formatOmitted('too large')
    const allowed = Math.min(this.#taskBudget, MAX_VALUE_LENGTH)
    this.#valueBudget = allowed
    try {
      return this.#format(data, 0)
    } catch (error) {
      if (!(error instanceof TooLarge)) throw error
      this.#repeats.clear()
      return formatOmitted('too large')
    } finally {
      this.#taskBudget -= allowed - this.#valueBudget
    }
  }

  #spend(length: number): void {
    this.#valueBudget -= length
    if (this.#valueBudget < 0) throw new TooLarge()
  }

  /** Many objects of a pickle can share one buffer, whose text may be far shorter than the time to read it. */
  #read(content: Buffer): Buffer {
    this.#taskBudget -= content.byteLength
    if (this.#taskBudget < 0) throw new TooLarge()
    return content
  }

  #leaf(text: string): string {
    this.#spend(text.length + 1)
    return text
  }

  #format(data: Data, depth: number): string {
    if (typeof data === 'number') return this.#leaf(formatFloat(data))
    if (typeof data === 'bigint' || typeof data === 'boolean' || data === null)
      return this.#leaf(String(data))
    if (depth > MAX_DEPTH) return this.#leaf(formatOmitted('nested too deeply'))
    const isShort = typeof data === 'string' && data.length <= MAX_REPEATED_LENGTH
    if (this.#largeValues === undefined || isShort) return this.#formatObject(data, depth)
    const repeat = this.#repeats.get(data)
    if (repeat !== undefined) return this.#leaf(repeat)
    this.#repeats.set(data, formatOmitted('contains itself'))
    const text = this.#formatObject(data, depth)
    this.#repeats.set(data, text.length > MAX_REPEATED_LENGTH ? formatOmitted('repeated') : text)
    return text
  }

  #formatObject(data: string | Buffer | Node, depth: number): string {
    if (typeof data === 'string') return this.#leaf(formatText(data))
    if (!isNode(data)) return this.#leaf(`{"$base64":"${data.toString('base64')}"}`)
    this.#spend(2)
    return unlessMalformed(() => this.#formatNode(data, depth + 1)) ?? this.#leaf(formatOmitted('unreadable'))
  }

  #formatNode(data: Node, depth: number): string {
    const { tag, fields } = data
    const [first = null, second = null, third = null] = fields
    const format = (one: Data): string => this.#format(one, depth)
    const list = (elements: readonly Data[]): string => `[${elements.map(format).join(',')}]`
    const tagged = (text: string): string => `{${this.#leaf(`"$${tag}"`)}:${text}}`
    if (FIRST_FIELD.has(tag)) return format(first)
    if (SECOND_FIELD.has(tag)) return format(second)
    switch (tag) {
      case 'list':
      case 'tuple':
      case 'set':
      case 'frozenset':
        return list(fields)
      case 'deque':
        return list(fields.slice(1))
      case 'dict':
      case 'bunch':
      case 'Counter':
      case 'OrderedDict':
        return formatMapping(fields, format)
      case 'NA':
      case 'NaT':
        return format(null)
      case 'int':
        return this.#leaf(formatLargeInteger(first))
      case 'datetime':
      case 'time':
        return second === null ? format(first) : tagged(list(fields))
      case 'array': {
        check(Buffer.isBuffer(third))
        const text = this.#formatArray(
          readElements(first, this.#read(third)),
          second,
          fields[3] === true,
          depth,
        )
        return /^.[Mm]/.test(first as string) ? tagged(`[${format(first)},${text}]`) : text
      }
      case 'objects': {
        const elements = fieldsOf(second, 'list') ?? []
        return this.#formatArray(
          { count: elements.length, at: (i) => elements[i] as Data },
          first,
          false,
          depth,
        )
      }
      case 'series':
        return tagged(format(node('dict', 'name', second, 'index', first, 'values', third)))
      case 'frame': {
        const columns = { tag: 'list', fields: fields.slice(3) }
        return tagged(format(node('dict', 'index', second, 'columns', third, 'values', columns)))
      }
      case 'global':
      case 'call':
      case 'new':
        check(this.#largeValues !== undefined)
        return format(interpretObject(data, this.#largeValues, (message) => readMessage(this.#read(message))))
      case 'model':
        return this.#leaf(formatOmitted('askee.Model'))
      case 'omitted':
      case 'decimal':
        return tagged(format(first))
      default:
        return tagged(list(fields))
    }
  }

  /** @param isByColumns whether the first index changes fastest, as in Fortran */
  #formatArray(elements: Elements, shape: Data, isByColumns: boolean, depth: number): string {
    const lengths = readShape(shape, elements.count)
    const strides = lengths.map((_, axis) =>
      (isByColumns ? lengths.slice(0, axis) : lengths.slice(axis + 1)).reduce((a, b) => a * b, 1),
    )
    const formatAxis = (axis: number, start: number): string => {
      const [length, stride = 0] = [lengths[axis], strides[axis]]
      if (length === undefined) return this.#format(elements.at(start), depth + axis)
      this.#spend(2)
      const cells: string[] = []
      for (let i = 0; i < length; i++) cells.push(formatAxis(axis + 1, start + i * stride))
      return `[${cells.join(',')}]`
    }
    return formatAxis(0, 0)
  }
}

/** A key that begins with `$` could pass for a tag. Different keys can have one text, such as a path and its name. */
function formatMapping(keysAndValues: readonly Data[], format: (data: Data) => string): string {
  check(keysAndValues.length % 2 === 0)
  const texts = keysAndValues.map(format)
  const keys = texts.filter((_, i) => i % 2 === 0)
  const isObject =
    keys.every((text) => text[0] === '"' && text[1] !== '$') && new Set(keys).size === keys.length
  const pairs: string[] = []
  for (let i = 0; i < texts.length; i += 2)
    pairs.push(isObject ? `${texts[i]}:${texts[i + 1]}` : `[${texts[i]},${texts[i + 1]}]`)
  return isObject ? `{${pairs.join(',')}}` : `{"$pairs":[${pairs.join(',')}]}`
}

function formatLargeInteger(hexadecimal: Data): string {
  check(typeof hexadecimal === 'string')
  if (hexadecimal.length > 2 * MAX_INTEGER_BYTES) return formatOmitted('int')
  const [, sign, digits] = /^(-?)(0x[\da-f]+)$/.exec(hexadecimal) ?? []
  check(digits !== undefined)
  return `${sign}${BigInt(digits)}`
}
