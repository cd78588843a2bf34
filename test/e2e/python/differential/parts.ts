/** The pieces of a generated program. Each is a Python function `partN(item, given)`, which gives one element of the result. */
import type { Random } from '@askee/core'
import { oneIn, pick } from './draw.ts'
import { drawFileAccess, drawTimeOrder, type FileAccess, type Home } from './files.ts'
import {
  SEEDED_DRAWS,
  UNSEEDED_DRAWS,
  VARIABLE_LISTINGS,
  VARIABLE_READS,
  ZONE_READS,
} from './surroundings.ts'

interface Behavior extends Partial<Omit<FileAccess, 'statements'>> {
  readonly kind:
    | 'arithmetic'
    | 'class'
    | 'clock'
    | 'created file'
    | 'file'
    | 'unseeded'
    | 'variable'
    | 'variables'
    | 'zone'
  /** Returns the part's definitions. Each edit raises the version. */
  source(version: number): string
  /** The Python expression that the script stores in a global variable, and passes as `given`. */
  readonly given?: string
  /** The outermost class that the part defines. */
  readonly className?: string
  readonly isEnum?: boolean
  /** Returns the source of that class alone. */
  classSource?(version: number): string
  /** Whether the part returns `given`, which may be of an older version of that class. */
  readonly returnsGiven?: boolean
  /** Whether the part returns an object of that class. */
  readonly returnsObject?: boolean
}

export interface Part extends Behavior {
  readonly name: string
  readonly home: Home
  /** Whether the program calls the part only for odd items. */
  readonly isConditional: boolean
}

interface Identity {
  readonly index: number
  readonly home: Home
}

export function drawPart(random: Random, index: number): Part {
  const home = pick<Home>(random, ['script', 'script', 'helpers', 'labkit'])
  const draw = pick(random, [
    drawFilePart,
    drawFilePart,
    drawFilePart,
    drawClass,
    drawClass,
    drawArithmetic,
    drawClock,
    drawCreatedFile,
    drawRandomNumbers,
    drawEnvironment,
  ])
  return { name: `part${index}`, home, isConditional: oneIn(random, 3), ...draw(random, { index, home }) }
}

/** Returns the expression with which the script refers to a name. */
export function qualify(home: Home, name: string): string {
  return home === 'script' ? name : `${home}.${name}`
}

function define(index: number, ...statements: readonly string[]): string {
  return [`def part${index}(item, given):`, ...statements.map((line) => `    ${line}`)].join('\n')
}

function drawFilePart(random: Random, { index, home }: Identity): Behavior {
  const { statements, ...access } = oneIn(random, 6) ? drawTimeOrder(random) : drawFileAccess(random, home)
  return {
    kind: 'file',
    ...access,
    source: (version) => define(index, ...statements, `return found, ${version}`),
  }
}

function drawArithmetic(random: Random, { index, home }: Identity): Behavior {
  const factor = `FACTOR${index}`
  const forms = [
    (version: number) => define(index, `return item * ${version + 2}`),
    (version: number) => `${factor} = ${version + 2}\n${define(index, `return item * ${factor}`)}`,
    (version: number) =>
      `def scale${index}(x, by=${version + 2}):\n    return x * by\n${define(index, `return scale${index}(item)`)}`,
  ]
  const readsOwnData = () => define(index, 'return Path(__file__).with_name("table.txt").read_text()')
  return { kind: 'arithmetic', source: pick(random, home === 'labkit' ? [...forms, readsOwnData] : forms) }
}

/** The part returns the date as a time stamp, so that it differs between any two runs. */
function drawClock(random: Random, { index }: Identity): Behavior {
  const now = pick(random, [
    'time.time()',
    'time.time_ns() / 1e9',
    'datetime.datetime.now().timestamp()',
    'datetime.datetime.now(datetime.timezone.utc).timestamp()',
  ])
  if (oneIn(random, 4)) {
    const isTimed = 'time.perf_counter() <= time.perf_counter()'
    return { kind: 'arithmetic', source: (version) => define(index, `return ${isTimed}, ${version}`) }
  }
  return evaluate('clock', index, now)
}

function drawRandomNumbers(random: Random, { index }: Identity): Behavior {
  if (oneIn(random, 3)) return evaluate('arithmetic', index, pick(random, SEEDED_DRAWS))
  return evaluate('unseeded', index, pick(random, UNSEEDED_DRAWS))
}

/** A library's search for its settings is no failure, so only the user's own code reads the variable. */
function drawEnvironment(random: Random, { index, home }: Identity): Behavior {
  if (home === 'labkit' || oneIn(random, 2)) return evaluate('zone', index, pick(random, ZONE_READS))
  if (oneIn(random, 4)) return evaluate('variables', index, pick(random, VARIABLE_LISTINGS))
  return evaluate('variable', index, pick(random, VARIABLE_READS))
}

function evaluate(kind: Behavior['kind'], index: number, expression: string): Behavior {
  return { kind, source: (version) => define(index, `unused = ${version}`, `return ${expression}`) }
}

function drawCreatedFile(random: Random, { index }: Identity): Behavior {
  const path = pick(random, [`made${index}-{item}.out`, `made${index}/{item}.out`])
  return {
    kind: 'created file',
    source: (version) =>
      define(
        index,
        `path = Path(f"${path}")`,
        'path.parent.mkdir(exist_ok=True)',
        `return path.exists() or path.write_text(f"{item} in version ${version}")`,
      ),
  }
}

/** Each edit rotates the class's fields or members, so that an object of another version reads wrongly. */
function drawClass(random: Random, { index, home }: Identity): Behavior {
  const className = `Shape${index}`
  const form = pick(random, ['NamedTuple', 'dataclass', 'Enum'])
  const isNested = oneIn(random, 3)
  const path = isNested ? `${className}.Inner${index}` : className
  const create = (cls: string, seed: string) =>
    form === 'Enum' ? `${cls}(${seed} % 3)` : `${cls}(${seed}, 20, 30)`

  const classSource = (version: number): string => {
    const fields = [0, 1, 2].map((at) => 'xyz'[(at + version) % 3])
    const lines = [
      ...(form === 'dataclass' ? ['@dataclass'] : []),
      `class ${path.split('.').at(-1)}${form === 'dataclass' ? '' : `(${form})`}:`,
      ...fields.map((field, at) => (form === 'Enum' ? `    ${field} = ${at}` : `    ${field}: int`)),
      '    def weigh(self):',
      `        return ${form === 'Enum' ? 'self.name, self.value' : 'self.x - self.y'}, ${version}`,
    ]
    return (isNested ? [`class ${className}:`, ...lines.map((line) => `    ${line}`)] : lines).join('\n')
  }
  const result = pick(random, [
    'given',
    create(path, 'item'),
    `given.weigh(), isinstance(given, ${path}), ${create(path, 'item')}.weigh()`,
  ])
  return {
    kind: 'class',
    className,
    classSource,
    returnsObject: !result.includes('weigh'),
    isEnum: form === 'Enum',
    returnsGiven: result === 'given',
    given: create(qualify(home, path), '10'),
    source: (version) => `${classSource(version)}\n${define(index, `return ${result}`)}`,
  }
}
