/** Draws a program from a seed, and the edits that its author makes between runs. */
import { type Random, shuffled } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { oneIn, pick, pickSome } from './draw.ts'
import { FILES, type Folder, OPTIONAL_FILES, PERMANENT_FILES, SUBFOLDERS } from './files.ts'
import { drawPart, type Part } from './parts.ts'
import { drawSurroundings, type Surroundings } from './surroundings.ts'

/** How the program is sent: as a function with `askee.map` or an executor, or as a script with `askee run`. */
export type Form = 'map' | 'executor' | 'script'

/** The state of a part in one run. Each number is a version of its source. */
export interface PartState {
  readonly onDisk: number
  readonly loaded: number
  /** The version that was loaded when the part's `given` was created. */
  readonly ofGiven: number
}

/** Everything that decides one run. */
export interface Run extends Folder, Surroundings {
  /** What the user has changed since the last run. */
  readonly edits: readonly string[]
  /** Whether Python starts again. Otherwise the run follows in the same process, like a notebook's next cell. */
  readonly isNewProcess: boolean
  readonly projectName: string
  readonly parts: readonly PartState[]
  /** The content of the installed package's data file. */
  readonly packageData: string
  readonly items: readonly number[]
  readonly options: Options
}

export interface Options {
  readonly name?: string | undefined
  readonly f?: number | undefined
  readonly time?: string | undefined
  readonly isCompared: boolean
  readonly isResumed: boolean
}

export interface Scenario {
  readonly seed: number
  readonly form: Form
  /** Whether each item is a task, so that the number of tasks is known. */
  readonly hasSingleItemTasks: boolean
  readonly parts: readonly Part[]
  readonly runs: readonly Run[]
}

/** Returns what an edit changes, or undefined if it does not apply. */
type Edit = (random: Random, run: Run, parts: readonly Part[]) => Partial<Run> | undefined

const ITEMS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]
const SENDABLE = [...FILES, ...SUBFOLDERS]

const EDITS: Readonly<Record<string, Edit>> = {
  'only let time pass': () => ({}),
  'change a file': (random, { files }) => {
    const path = pick(random, Object.keys(files))
    return { files: { ...files, [path]: drawContent(random) } }
  },
  'create or delete a file': (random, { files }) => {
    const path = pick(random, OPTIONAL_FILES)
    const { [path]: deleted, ...others } = files
    return { files: deleted === undefined ? { ...files, [path]: drawContent(random) } : others }
  },
  'send what is needed': (_, { sent }, parts) => ({ sent: [...new Set([...sent, ...listNeeds(parts)])] }),
  'send less': (random, { sent }) =>
    sent.length ? { sent: pickSome(random, sent, sent.length - 1) } : undefined,
  "change the package's data": (random, _, parts) =>
    parts.some(({ home }) => home === 'labkit') ? { packageData: drawContent(random) } : undefined,
  'edit code': editCode,
  'edit a class': (random, run, parts) => editCode(random, run, parts, 'class'),
  'add items': (random, { items }) => ({ items: [...items, ...drawOtherItems(random, items)] }),
  'remove an item': (random, { items }) => {
    const removed = pick(random, items)
    return items.length > 1 ? { items: items.filter((item) => item !== removed) } : undefined
  },
  'reorder and add items': (random, { items }) => ({
    items: shuffled([...items, ...drawOtherItems(random, items)], random),
  }),
  'reverse the items': (_, { items }) => ({ items: items.toReversed() }),
  'keep one item and add others': (random, { items }) => ({
    items: [pick(random, items), ...drawOtherItems(random, items)],
  }),
  'change an option': (random, { options }) => ({
    options: {
      ...options,
      ...pick<Partial<Options>>(random, [
        { name: options.name ? undefined : 'study' },
        { f: options.f === 0 ? undefined : 0 },
        { time: options.time ? undefined : '30m' },
        { isCompared: !options.isCompared },
        { isResumed: !options.isResumed },
      ]),
    },
  }),
  'change the environment': (random, run) => (run.isNewProcess ? drawSurroundings(random) : undefined),
  'rename the project': (_, run) =>
    run.isNewProcess ? { projectName: `${run.projectName}-new` } : undefined,
}

const EDIT_NAMES = Object.keys(EDITS)

export function drawScenario(seed: number): Scenario {
  const random = seededRandom(seed)
  const form = pick<Form>(random, ['map', 'map', 'map', 'executor', 'script'])
  const parts = Array.from({ length: 2 + random.below(3) }, (_, index) => drawPart(random, index))
  const runs = [drawFirstRun(random, parts)]
  // A new process costs several times as much as a further run in the same one.
  const starts = form === 'script' ? [true, true] : shuffled([true, oneIn(random, 2), false], random)
  for (const isNewProcess of starts) runs.push(drawNextRun(random, runs.at(-1) as Run, parts, isNewProcess))
  return { seed, form, parts, runs, hasSingleItemTasks: oneIn(random, 2) }
}

export function pairWithStates(parts: readonly Part[], run: Run): [Part, PartState][] {
  return parts.map((part, at) => [part, run.parts[at] as PartState])
}

function drawFirstRun(random: Random, parts: readonly Part[]): Run {
  const paths = [...PERMANENT_FILES, ...OPTIONAL_FILES.filter(() => oneIn(random, 2))]
  const needed = oneIn(random, 2) ? listNeeds(parts) : []
  return {
    ...drawSurroundings(random),
    edits: [],
    isNewProcess: true,
    projectName: 'project',
    files: Object.fromEntries(paths.map((path) => [path, drawContent(random)])),
    sent: [...new Set([...needed, ...pickSome(random, SENDABLE, random.below(3))])],
    parts: parts.map(() => ({ onDisk: 0, loaded: 0, ofGiven: 0 })),
    packageData: drawContent(random),
    items: drawOtherItems(random, []),
    options: { isCompared: !oneIn(random, 4), isResumed: true },
  }
}

function drawNextRun(random: Random, previous: Run, parts: readonly Part[], isNewProcess: boolean): Run {
  let run: Run = { ...previous, edits: [], isNewProcess }
  const editCount = 1 + random.below(2)
  while (run.edits.length < editCount) {
    // Only within a process can the loaded code differ from its text. Only a new process continues a job.
    const favored = EDIT_NAMES.filter((name) => (isNewProcess ? /item|environment/ : /^edit/).test(name))
    const name = pick(random, oneIn(random, 2) ? favored : EDIT_NAMES)
    const change = EDITS[name]?.(random, run, parts)
    if (change) run = { ...run, ...change, edits: [...run.edits, name] }
  }
  return { ...run, parts: settle(parts, run, previous) }
}

/** The user loads code and creates objects only after all edits, and a new process loads everything. */
function settle(parts: readonly Part[], run: Run, previous: Run): PartState[] {
  const isRenewed = (at: number, field: keyof PartState) =>
    run.isNewProcess || run.parts[at]?.[field] !== previous.parts[at]?.[field]
  const loadedHomes = parts.filter((_, at) => isRenewed(at, 'loaded')).map(({ home }) => home)
  return pairWithStates(parts, run).map(([{ home }, state], at) => {
    const loaded = loadedHomes.includes(home) ? state.onDisk : state.loaded
    return { ...state, loaded, ofGiven: isRenewed(at, 'ofGiven') ? loaded : state.ofGiven }
  })
}

/** Edits a part. The user may forget to reload its module, or to create its object again. */
function editCode(
  random: Random,
  run: Run,
  parts: readonly Part[],
  kind?: Part['kind'],
): Partial<Run> | undefined {
  const edited = pick<Part | undefined>(
    random,
    parts.filter((part) => kind === undefined || part.kind === kind),
  )
  if (edited === undefined) return undefined
  const isLoaded = edited.home === 'script' || oneIn(random, 2)
  const isCreatedAgain = isLoaded && oneIn(random, 3)
  return {
    parts: run.parts.map((state, at) => {
      const isEdited = parts[at] === edited
      const onDisk = state.onDisk + Number(isEdited)
      const loaded = isLoaded && parts[at]?.home === edited.home ? onDisk : state.loaded
      return { onDisk, loaded, ofGiven: isEdited && isCreatedAgain ? loaded : state.ofGiven }
    }),
  }
}

function listNeeds(parts: readonly Part[]): string[] {
  return parts.flatMap(({ needs = [] }) => needs)
}

function drawOtherItems(random: Random, items: readonly number[]): number[] {
  const others = ITEMS.filter((item) => !items.includes(item))
  return pickSome(random, others, 1 + random.below(3))
}

/** All contents have one length, so that a file's size does not reveal an edit. */
function drawContent(random: Random): string {
  return String(100_000 + random.below(900_000))
}
