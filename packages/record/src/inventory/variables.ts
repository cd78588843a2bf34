/** Names the variables among a function's pickled calls, as `_shipping/pickler.py` writes them. */
import { type Data, fieldsOf, isNode, type Node, unlessMalformed } from '../format/plain/data.ts'
import { nameOf } from '../format/plain/objects.ts'
import { readPickles } from '../format/plain/pickle.ts'

/** The callables that rebuild code instead of data. */
const MAKES_CODE =
  /^(?:askee\..*\.(?:make_(?:function|class|module|cached|warning|descriptor|dataclass)|module_value|take_method)|functools\.singledispatch|_?collections\._tuplegetter)$/
/** The entries that only describe a definition. */
const INTERNAL = /^(?:__(?:name|qualname|module|package|doc|defaults|kwdefaults)__|<annotations>)$/
/** The members that Python, `dataclasses`, `abc`, `enum` and `typing` store in a class. */
const GENERATED_MEMBER =
  /^(?:__(?:annotations|dataclass_\w+|match_args|slots|hash|orig_bases|(?:type_)?param(?:eter)?s|abstractmethods|\w*protocol_\w+|total|\w+_keys)__|_fields|_boundary_|_is_\w*protocol)$/
/** The number of fields in a `ClassState`. Up to Askee 0.7.0, a class traveled as its statement, with more. */
const CLASS_STATE_FIELDS = 4
/** The parts of a signature: a string, a comment, a word, or another character. */
const TOKEN = /"(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?|#.*|[\p{L}\p{N}_]+|\S/gu
const MAX_SIGNATURE_LENGTH = 4096
const MAX_NAME_LENGTH = 100
const MAX_PATH_STEPS = 10
const NUMBER_BYTES = 8

/**
 * Returns the approximate size of each variable's data, by name. Undefined if the calls cannot be read.
 * @param largeValues the size of each file with a large value
 */
export function findVariables(
  pickled: Buffer,
  largeValues: ReadonlyMap<string, number>,
): Map<string, number> | undefined {
  const body = unlessMalformed(() => tupleOf(readPickles(pickled)[0]).at(-1))
  const pickles = Buffer.isBuffer(body) ? unlessMalformed(() => readPickles(body)) : undefined
  if (pickles === undefined) return undefined
  const finder = new VariableFinder(pickled.byteLength, largeValues)
  finder.read(pickles)
  return finder.found
}

class VariableFinder {
  readonly found = new Map<string, number>()
  readonly #sizes = new Map<Node, number>()
  /** A pickle can refer to one container many times. Each is listed once. */
  readonly #listed = new Set<Data>()
  readonly #largeValues: ReadonlyMap<string, number>
  /** The size of all that was sent. A sum counts a repeated object each time, and could exceed it. */
  #maxBytes: number

  constructor(pickledBytes: number, largeValues: ReadonlyMap<string, number>) {
    this.#maxBytes = pickledBytes
    this.#largeValues = largeValues
  }

  /** @param pickles those of a `Body` in `_guest/wire.py` */
  read(pickles: readonly Data[]): void {
    for (const object of this.#measure(pickles)) this.#addDefinition(object)
    const [initializer, calls] = tupleOf(pickles[0])
    const [prepare, prepareArgs] = tupleOf(initializer)
    if (tupleOf(prepareArgs).length > 0) this.#add('arguments of the initializer', prepareArgs)
    this.#addCallable(prepare)
    for (const call of fieldsOf(calls, 'list') ?? []) this.#addCallable(tupleOf(call)[0])
    const [, libraryVariables] = tupleOf(fieldsOf(pickles.at(-1), 'list')?.[2])
    for (const assignments of [...pickles.slice(1, -1), libraryVariables])
      for (const assignment of this.#elements(assignments)) {
        const [module, path, value] = tupleOf(assignment)
        const steps = tupleOf(path).slice(0, MAX_PATH_STEPS)
        this.#add([module, ...steps].map((step) => textOf(tupleOf(step).at(-1) ?? step)).join('.'), value)
      }
  }

  /** Sums the data below each node, without recursion, and returns all nodes. */
  #measure(roots: readonly Data[]): Iterable<Node> {
    const files = new Set<string>()
    const pending = roots.filter(isNode).map((node) => ({ node, isEntered: false }))
    for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
      const { node, isEntered } = next
      if (!isEntered && this.#sizes.has(node)) continue
      const children = [
        ...node.fields,
        ...(node.added ?? []),
        ...(node.state === undefined ? [] : [node.state]),
      ]
      if (!isEntered) {
        this.#sizes.set(node, 0)
        pending.push({ node, isEntered: true })
        for (const child of children) if (isNode(child)) pending.push({ node: child, isEntered: false })
      } else if (makerOf(node) === 'askee._guest.load_value') {
        const file = textOf(argumentsOf(node)[0])
        files.add(file)
        this.#sizes.set(node, this.#largeValues.get(file) ?? 0)
      } else if (!isCode(node))
        this.#sizes.set(
          node,
          children.reduce<number>((sum, child) => sum + this.#sizeOf(child), 0),
        )
    }
    for (const file of files) this.#maxBytes += this.#largeValues.get(file) ?? 0
    return this.#sizes.keys()
  }

  #sizeOf(data: Data): number {
    if (isNode(data)) return this.#sizes.get(data) ?? 0
    if (typeof data === 'string' || Buffer.isBuffer(data)) return data.length
    return data === null || typeof data === 'boolean' ? 1 : NUMBER_BYTES
  }

  #addDefinition(object: Node): void {
    const maker = makerOf(object)
    const state = tupleOf(object.state)
    if (maker === 'askee._guest.make_function') {
      const [globals, closure, attributes] = state
      const own = new Map(this.#entries(attributes))
      const name = textOf(own.get('__name__'))
      this.#addAll(globals, (key) => key)
      this.#addAll(closure, (key) => `${key} (closure of ${name})`)
      this.#addAll(own.get('__kwdefaults__'), (key) => `${key} (default of ${name})`)
      for (const [key, value] of own) if (!INTERNAL.test(key)) this.#add(`${name}.${key}`, value)
      const defaults = this.#elements(own.get('__defaults__'))
      const parameters = defaults.length === 0 ? [] : findDefaulted(tupleOf(argumentsOf(object)[0])[0])
      for (const [i, value] of defaults.entries())
        this.#add(`${parameters[i] ?? `no. ${i + 1}`} (default of ${name})`, value)
    } else if (maker === 'askee._guest.make_class' && state.length === CLASS_STATE_FIELDS)
      this.#addClass(object)
    else if (maker === 'askee._guest.make_dataclass') {
      const [name, fields] = argumentsOf(object)
      for (const [field, , , options] of this.#elements(fields).map(tupleOf))
        this.#add(`${textOf(name)}.${textOf(field)}`, new Map(this.#entries(options)).get('default'))
    } else if (maker === 'askee._guest.make_class') {
      const [, globals, key, members, defaults] = state
      const name = textOf(key).replace(/^.*:/s, '')
      for (const used of [argumentsOf(object).at(-2), globals]) this.#addAll(used, (one) => one)
      this.#addAll(members, (member) => `${name}.${member}`)
      for (const [method, values] of this.#entries(defaults))
        this.#addAll(values, (one) => `${one} (default of ${name}.${method})`)
    } else if (object.tag === 'global')
      // The script has assigned to the members of an imported class.
      for (const patch of this.#elements(object.state)) {
        const [kind, members] = tupleOf(patch)
        this.#addAll(members, (member) => `${textOf(fieldsOf(kind, 'global')?.[1])}.${member}`)
      }
  }

  #addClass(kind: Node): void {
    const [preparations, key, members, decorators] = tupleOf(kind.state)
    const name = textOf(key).replace(/^.*:/s, '')
    const choices = this.#elements(argumentsOf(kind).at(-1)).map(tupleOf)
    // A preparation sets an attribute of a choice, or a method.
    const prepared = this.#elements(preparations).flatMap((call) =>
      isNode(call) ? [argumentsOf(call).slice(1)] : [],
    )
    for (const [member, value] of [...this.#entries(members), ...choices, ...prepared])
      if (!INTERNAL.test(textOf(member)) && !GENERATED_MEMBER.test(textOf(member)))
        this.#add(`${name}.${textOf(member)}`, value)
    for (const decorator of this.#elements(decorators)) this.#addAll(tupleOf(decorator)[1], (one) => one)
  }

  /** Adds the data that a partial function, a bound method or a callable object carries. */
  #addCallable(callable: Data | undefined): void {
    let object = callable
    while (isNode(object) && !isCode(object) && !this.#listed.has(object)) {
      this.#listed.add(object)
      const maker = makerOf(object)
      if (maker === 'functools.partial') {
        const [inner, args, keywords] = tupleOf(object.state)
        for (const [i, value] of this.#elements(args).entries())
          this.#add(`argument ${i + 1} of partial`, value)
        this.#addAll(keywords, (key) => `${key} (argument of partial)`)
        object = inner
      } else if (maker === 'builtins.getattr') object = argumentsOf(object)[0]
      else if (fieldsOf(object.state, 'dict')) this.#addAll(object.state, (key) => `self.${key}`)
      else if (this.#sizeOf(object) > 0) this.#add('self', object)
    }
  }

  #addAll(namespace: Data | undefined, label: (key: string) => string): void {
    for (const [key, value] of this.#entries(namespace)) if (!INTERNAL.test(key)) this.#add(label(key), value)
  }

  #add(name: string, value: Data | undefined): void {
    if (value === undefined || isCode(value)) return
    const bytes = Math.min(this.#sizeOf(value), this.#maxBytes)
    this.found.set(name, Math.max(bytes, this.found.get(name) ?? 0))
  }

  #entries(namespace: Data | undefined): [string, Data][] {
    const fields = fieldsOf(namespace, 'dict') ? this.#elements(namespace) : []
    return fields.flatMap((key, i): [string, Data][] =>
      i % 2 === 0 ? [[textOf(key), fields[i + 1] ?? null]] : [],
    )
  }

  #elements(container: Data | undefined): readonly Data[] {
    if (!isNode(container) || this.#listed.has(container)) return []
    this.#listed.add(container)
    return container.fields
  }
}

const tupleOf = (data: Data | undefined): readonly Data[] => fieldsOf(data, 'tuple') ?? []
const argumentsOf = (call: Node): readonly Data[] => tupleOf(call.fields[1])
const textOf = (data: Data | undefined): string =>
  typeof data === 'string' ? data.slice(0, MAX_NAME_LENGTH) : '?'

/** The qualified name of the callable that creates an object. */
function makerOf(data: Data): string {
  return nameOf(fieldsOf(data, 'call')?.[0]) ?? ''
}

function isCode(data: Data): boolean {
  return fieldsOf(data, 'global') !== undefined || MAKES_CODE.test(makerOf(data))
}

/** The parameters with a default in a `def`, in order. A line may have several lambdas, so theirs stay unnamed. */
function findDefaulted(source: Data | undefined): string[] {
  const text = typeof source === 'string' ? source.slice(0, MAX_SIGNATURE_LENGTH) : ''
  const start = /^[ \t]*(?:async )?def [^(\n]+\(/m.exec(text)
  if (start === null) return []
  const names: string[] = []
  let depth = 0
  let parameter: string | undefined
  for (const [token] of text.slice(start.index + start[0].length).matchAll(TOKEN)) {
    if ('([{'.includes(token)) depth++
    else if (')]}'.includes(token) && --depth < 0) break
    if (depth > 0 || token.startsWith('#')) continue
    if (token === ',') parameter = undefined
    else if (token !== '=') parameter ??= token
    else if (parameter !== undefined && parameter !== names.at(-1)) names.push(parameter)
  }
  return names
}
