/** Recognizes the pickled objects that are data, by the names of the functions that would create them. */
import { check, type Data, fieldsOf, isNode, type Node, node, omitted } from './data.ts'

/** The encoded large values among a task's own files, by name. */
export type LargeValues = ReadonlyMap<string, Buffer>

const MAX_NAME_LENGTH = 200

/**
 * The qualified name of a node `global`, as it was when the format was defined. NumPy 2 has renamed its package `core`
 * since, and later releases of Askee name the modules of their own functions.
 */
export function nameOf(data: Data | undefined): string | undefined {
  const [module, name] = fieldsOf(data, 'global') ?? []
  if (typeof module !== 'string' || typeof name !== 'string') return undefined
  return `${module.slice(0, MAX_NAME_LENGTH)}.${name.slice(0, MAX_NAME_LENGTH)}`
    .replace(/^numpy\._core\./, 'numpy.core.')
    .replace(/^askee\._guest\.codec\./, 'askee._codec.')
    .replace(/^askee\._guest\.rebuild(?:_classes)?\./, 'askee._guest.')
}

/**
 * Converts a node `global`, `call` or `new` of a pickle to the node that a message would have.
 * @throws MalformedData
 */
export function interpretObject(
  object: Node,
  largeValues: LargeValues,
  readMessage: (message: Buffer) => Data,
): Data {
  const { tag, fields, state, added } = object
  if (tag === 'global') return omitted(nameOf(object) ?? 'object')
  const name = nameOf(fields[0])
  const args = fieldsOf(fields[1], 'tuple') ?? []
  const [first = null, second] = args
  if (tag === 'new') {
    // An instance with only attributes, or a named tuple. One argument may also be the value of a subclass of `float`.
    if (added === undefined && args.length === 0 && fieldsOf(state, 'dict')) return state as Node
    if (added === undefined && args.length > 1 && state === undefined) return fields[1] as Node
    return omitted(name ?? 'object')
  }
  switch (name) {
    case 'askee._codec.loads':
      check(Buffer.isBuffer(first))
      return readMessage(first)
    case 'askee._guest.load_value': {
      check(typeof first === 'string')
      const message = largeValues.get(first)
      return message
        ? readMessage(message)
        : omitted(`the value in the file ${first.slice(0, MAX_NAME_LENGTH)}`)
    }
    case 'askee._guest.make_function':
      return omitted('function')
    case 'askee._guest.make_class':
      return omitted('class')
    case 'askee._guest.make_path':
    case 'collections.Counter':
      return first
    case 'builtins.bytearray':
      return first ?? Buffer.alloc(0)
    case 'builtins.complex':
    case 'builtins.range':
    case 'builtins.slice':
    case 'datetime.timedelta':
    case 'decimal.Decimal':
    case 'fractions.Fraction':
      return { tag: name.replace(/.*\./, '').toLowerCase(), fields: args }
    case 'collections.OrderedDict':
    case 'collections.defaultdict':
      return { tag: 'dict', fields: added ?? [] }
    case 'collections.deque':
      return { tag: 'list', fields: added ?? [] }
    case 'types.SimpleNamespace':
      return state ?? node('dict')
    case 'datetime.timezone':
      return node('timezone', first)
    case 'datetime.date':
      return formatDate(first)
    case 'datetime.datetime':
      return toDateTime(first, second ?? null)
    case 'numpy.core.multiarray.scalar':
      return toArray(first, node('tuple'), second, false)
    case 'numpy.core.multiarray._reconstruct': {
      const [, shape = null, type, isByColumns, content] = fieldsOf(state, 'tuple') ?? []
      if (fieldsOf(content, 'list')) return node('objects', shape, content as Node)
      return toArray(type, shape, content, isByColumns === true)
    }
    default:
      return omitted(name ?? 'object')
  }
}

const pad = (value: number | undefined, length = 2): string => String(value).padStart(length, '0')

/** The state of a date has the year in two bytes, the month and the day. */
function formatDate(state: Data): string {
  check(Buffer.isBuffer(state) && state.byteLength >= 4)
  return `${pad(state.readUInt16BE(), 4)}-${pad(state.readUInt8(2) & 0x7f)}-${pad(state[3])}`
}

/** The state continues with the hour, the minute, the second and the microseconds. The month's highest bit is the `fold`. */
function toDateTime(state: Data, zone: Data): Node {
  check(Buffer.isBuffer(state) && state.byteLength === 10)
  const microseconds = state.readUIntBE(7, 3)
  const time = `${pad(state[4])}:${pad(state[5])}:${pad(state[6])}${microseconds ? `.${pad(microseconds, 6)}` : ''}`
  return node('datetime', `${formatDate(state)}T${time}`, zone, BigInt(state.readUInt8(2) >> 7))
}

function toArray(type: Data | undefined, shape: Data, content: Data | undefined, isByColumns: boolean): Node {
  check(isNode(type) && nameOf(type.fields[0]) === 'numpy.dtype')
  const [code] = fieldsOf(type.fields[1], 'tuple') ?? []
  const [, byteOrder, , , , , , , metadata] = fieldsOf(type.state, 'tuple') ?? []
  check(
    typeof code === 'string' &&
      typeof byteOrder === 'string' &&
      code.length + byteOrder.length <= MAX_NAME_LENGTH,
  )
  const [unit, step] = fieldsOf(fieldsOf(metadata, 'tuple')?.[1], 'tuple') ?? []
  const hasUnit = Buffer.isBuffer(unit) && unit.byteLength <= 2 && typeof step === 'bigint'
  const suffix = hasUnit ? `[${step === 1n ? '' : step}${unit}]` : ''
  return node('array', byteOrder + code + suffix, shape, content ?? null, isByColumns)
}
