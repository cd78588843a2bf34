/** Reads the source text and the answers of a Python job for the page. It executes and unpickles nothing. */
import { orUndefined } from '@askee/core'

/** These match the Python package and `python/launcher.ts` of @askee/jobs when version 1 was defined. */
export const FUNCTION_SCRIPT = '.askee/main.py'
export const ANSWER_FILE = '.askee-answer'
/** The exit code of a task in which a call has raised an exception. */
export const CALL_RAISED = 70
export const LICENSES_FILE = 'usr/local/lib/LICENSES/python-licenses.txt'
const LAUNCHER_END = '\nexec(compile(open(__file__, "rb").read(), __file__, "exec"))'
/** The interpreter's library and Askee's own code. */
export const SUPPORT_FILE =
  /^(?:usr\/local\/lib\/|usr\/share\/askee\/|\.askee\/(?:askee\/|main\.py$|snapshot$))/

/** How much of a task's input and of its answers is read. */
export const PYTHON_READ_BYTES = 262_144
const MAX_SOURCES = 10
const MAX_SOURCE_LENGTH = 10_000
const MAX_ANSWERS = 5
const MAX_VALUE_LENGTH = 240
const MAX_ELEMENTS = 8
const MAX_DEPTH = 32

/** The script and its arguments, if the command starts Python with Askee's launcher. */
export function findScriptArgs(args: readonly string[]): string[] | undefined {
  const at = args.findIndex((word, i) => args[i - 1] === '-c' && word.endsWith(LAUNCHER_END))
  if (at >= 0) return args.slice(at + 1)
  return args.at(-1) === FUNCTION_SCRIPT ? [FUNCTION_SCRIPT] : undefined
}

const [SHORT_TEXT, TEXT, MEMOIZE] = [0x8c, 0x58, 0x94]

/** Finds the definitions in pickled calls. `_shipping` writes each as a text, a file name and a line number. */
export function findSources(
  pickled: Buffer,
  { maxCount = MAX_SOURCES, maxLength = MAX_SOURCE_LENGTH } = {},
): string[] {
  const textAt = (at: number): { start: number; end: number } | undefined => {
    const width = pickled[at] === SHORT_TEXT ? 1 : pickled[at] === TEXT ? 4 : 0
    const start = at + 1 + width
    if (width === 0 || start > pickled.byteLength) return undefined
    const end = start + pickled.readUIntLE(at + 1, width)
    return pickled[end] === MEMOIZE ? { start, end } : undefined
  }
  const sources = new Set<string>()
  for (let at = 0; at < pickled.byteLength && sources.size < maxCount; at++) {
    const text = textAt(at)
    if (text === undefined) continue
    const name = textAt(text.end + 1)
    // A repeated file name is a reference to the first one.
    const location = name ? /^[JKM]/ : /^(?:h.|j.{4})[JKM]/s
    const next = (name ?? text).end + 1
    if (!location.test(pickled.toString('latin1', next, next + 6))) continue
    const source = pickled.toString('utf8', text.start, text.end)
    if (/^[ \t]*(?:@|(?:async )?def |class )|\blambda\b/.test(source)) sources.add(cut(source, maxLength))
    at = text.end
  }
  return [...sources]
}

/** A tag and its fields, a string, or the text of a number or a constant. */
type Node = readonly Node[] | string | { readonly atom: string }

/** Splits a message of `_guest/codec.py`. Numbers stay text, because JSON has neither NaN nor 64-bit integers. */
function parseMessage(message: Buffer): { root: Node; buffers: Buffer } {
  const end = 8 + message.readUInt32LE(0)
  const json = message
    .toString('utf8', 8, end)
    .replace(/("(?:[^"\\]|\\.)*"|[,[\]])|([\w+.-]+)|.+/gs, (_, token, atom) => {
      if (token === undefined && atom === undefined) throw new RangeError('expected a message')
      return token ?? `{"atom":"${atom}"}`
    })
  return { root: JSON.parse(json), buffers: message.subarray(end) }
}

const BRACKETS = new Map([
  ['list', '[]'],
  ['tuple', '()'],
  ['set', '{}'],
  ['frozenset', '{}'],
])
const MAPPINGS = ['dict', 'bunch', 'Counter', 'OrderedDict']
const CONSTANTS = new Map([
  ['null', 'None'],
  ['true', 'True'],
  ['false', 'False'],
])
const ELEMENT_READERS = new Map<unknown, (bytes: Buffer, index: number) => unknown>([
  ['<f8', (bytes, i) => bytes.readDoubleLE(8 * i)],
  ['<f4', (bytes, i) => bytes.readFloatLE(4 * i)],
  ['<i8', (bytes, i) => bytes.readBigInt64LE(8 * i)],
  ['<i4', (bytes, i) => bytes.readInt32LE(4 * i)],
  ['|u1', (bytes, i) => bytes.readUInt8(i)],
  ['|b1', (bytes, i) => (bytes.readUInt8(i) ? 'True' : 'False')],
])

function fieldsOf(node: Node | undefined, tag: string): readonly Node[] | undefined {
  return Array.isArray(node) && node[0] === tag ? node.slice(1) : undefined
}

function countOf(node: Node | undefined): number {
  const { atom } = node as { atom: string }
  if (!/^\d{1,15}$/.test(atom)) throw new RangeError('expected a count')
  return Number(atom)
}

/** Formats a message much as Python would. A value of another type appears as its type's name. */
function formatMessage(message: Buffer): string {
  const { root, buffers } = parseMessage(message)
  let offset = 0
  const format = (node: Node, depth: number): string => {
    if (typeof node === 'string') return JSON.stringify(node)
    if ('atom' in node) return CONSTANTS.get(node.atom) ?? node.atom
    const [tag, ...fields] = node
    if (typeof tag !== 'string' || depth > MAX_DEPTH) throw new RangeError('expected a value')
    const start = offset
    if (tag === 'bytes' || tag === 'bytearray') offset += countOf(fields[0])
    // Every field is visited, because the buffers follow each other in this order.
    const parts = fields.map((field) => format(field, depth + 1))
    const brackets = BRACKETS.get(tag)
    if (brackets) return `${brackets[0]}${parts.join(', ')}${brackets[1]}`
    if (MAPPINGS.includes(tag))
      return `{${parts.map((part, i) => (i % 2 ? ': ' : i > 0 ? ', ' : '') + part).join('')}}`
    if (tag === 'int' && typeof fields[0] === 'string') return fields[0]
    if (tag === 'scalar') return parts.join()
    const array = tag === 'array' && orUndefined(() => formatArray(fields, buffers.subarray(start, offset)))
    return array || `<${tag}>`
  }
  return format(root, 0)
}

function formatArray([type, dimensions]: readonly Node[], bytes: Buffer): string | undefined {
  const read = ELEMENT_READERS.get(type)
  const shape = fieldsOf(dimensions, 'tuple')?.map(countOf)
  if (read === undefined || shape === undefined) return undefined
  if (shape.length === 0) return String(read(bytes, 0))
  const size = shape.reduce((a, b) => a * b)
  const first = Array.from({ length: Math.min(size, MAX_ELEMENTS) }, (_, i) => read(bytes, i))
  const elements = [...first, ...(size > MAX_ELEMENTS ? ['…'] : [])].join(', ')
  return `array([${elements}]${shape.length > 1 ? `, shape=(${shape.join(', ')})` : ''})`
}

function formatException(node: Node | undefined): string {
  const fields = fieldsOf(node, 'dict') ?? []
  const summary = fields[fields.indexOf('summary') + 1]
  if (typeof summary !== 'string') throw new RangeError('expected an exception')
  return `raised ${summary}`
}

/** The sizes of the buffers that a node uses, in sum. */
function measureBuffers(node: Node, depth = 0): number {
  if (!Array.isArray(node)) return 0
  if (depth > MAX_DEPTH) throw new RangeError('nested too deeply')
  if (node[0] === 'bytes' || node[0] === 'bytearray') return countOf(node[1])
  return node.reduce((sum, field) => sum + measureBuffers(field, depth + 1), 0)
}

/** One line for each of the first calls of a task, from the start of its {@link ANSWER_FILE}. Empty if that is unreadable. */
export function formatAnswers(start: Buffer): string[] {
  const lines = orUndefined(() => {
    const { root, buffers } = parseMessage(start)
    const answers = fieldsOf(root, 'list')
    if (answers === undefined) return [formatException(root)]
    let offset = 0
    const first = answers.slice(0, MAX_ANSWERS).map((answer) => {
      const [outcome] = fieldsOf(answer, 'tuple') ?? []
      const [length] = fieldsOf(outcome, 'bytes') ?? []
      const message = buffers.subarray(offset, offset + (length ? countOf(length) : 0))
      offset += measureBuffers(answer)
      if (length === undefined) return formatException(outcome)
      return orUndefined(() => formatMessage(message)) ?? '<not shown>'
    })
    return answers.length > MAX_ANSWERS ? [...first, `… and ${answers.length - MAX_ANSWERS} more`] : first
  })
  return (lines ?? []).map((line) => cut(line, MAX_VALUE_LENGTH))
}

function cut(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length)}…` : text
}
