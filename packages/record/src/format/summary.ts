/** Reduces the index to what the page, the table and the metadata show. The writer and the verifier both feed it. */
import type { SignedManifest } from '@askee/compute-protocol/manifest'
import { formatCsvCell } from '@askee/core'
import { asBuffer } from '../bytes.ts'
import type { Layout } from './layout.ts'
import { visible } from './paths.ts'
import {
  ANSWER_FILE,
  CALL_RAISED,
  FUNCTION_SCRIPT,
  findScriptArgs,
  findSources,
  formatAnswers,
  LICENSES_FILE,
  PYTHON_READ_BYTES,
  SUPPORT_FILE,
} from './python.ts'
import type { Content, FileRef, Header, PartLine, RecordedResult, TaskLine } from './schema.ts'
import { counted } from './text.ts'

/** How many tasks, files and settings the page lists. */
export const MAX_ROWS = 200
const MAX_LISTED = 30
const PREVIEW_BYTES = 240
const MAX_PREVIEW_LINES = 5
const MAX_COMMAND_LENGTH = 2000

export const TABLE_HEADER =
  '\ufefftask,status,exit_code,output_start,verified_by,volunteers,receipts,cpu_seconds,fuel,output,input,command\n'

export const VERIFICATIONS = {
  agreed: 'equal results from several volunteers',
  confirmed: "equal results from the researcher's computer and at least one volunteer",
  referee: "computed on the researcher's computer alone",
  checker: "accepted by the researcher's checker",
  majority: 'a majority of differing results',
  own: "one of the researcher's own machines alone",
  single: 'one volunteer alone',
} as const
type VerificationKind = keyof typeof VERIFICATIONS

/** Content with the meaning of its files. The layout is absent if the content is. */
export interface Described {
  readonly content: Content
  readonly layout: Layout | undefined
  /** Reads at most `length` bytes of a file. */
  readStart?(file: number, length: number): Promise<Uint8Array>
}

export interface NamedFile extends FileRef {
  readonly name: string
}

export interface Row {
  readonly name: string
  /** `ok`, or why the task failed or has no result. */
  readonly status: string
  /** The start of its standard output, or the first answers of a Python function. */
  readonly preview: readonly string[]
  readonly verification: string
  /** The first of its files. */
  readonly inputs: readonly NamedFile[]
  readonly outputs: readonly NamedFile[]
}

/** What a job runs if its module is the Python interpreter. */
export interface PythonProgram {
  readonly isFunction: boolean
  /** The first command, without the launcher. */
  readonly command: string
  /** The script, or the input with a function's calls. */
  readonly file: NamedFile | undefined
  /** The definitions in that input. */
  readonly sources: readonly string[]
}

export interface Settings {
  readonly memoryBytes: number
  readonly wallTime: number
  readonly fuel: bigint
  readonly outputBytes: number
  readonly f: number
  readonly assurance: PartLine['assurance']
}

export function isSuccess(trap: unknown, layout: Layout | undefined, okExit: readonly number[]): boolean {
  const code = layout?.exitCode === undefined ? 0 : layout.exitCode
  return trap === null && code !== null && (code === 0 || okExit.includes(code))
}

export class Summary {
  /** `tolerated`: the tasks with a nonzero exit code that the signer accepts. */
  readonly counts = {
    tasks: 0,
    succeeded: 0,
    tolerated: 0,
    failed: 0,
    results: 0,
    replaced: 0,
    resumed: 0,
    lost: 0,
  }
  /** `returned`: the results that volunteers returned. `signed`: those whose receipts the record has. */
  readonly receipts = { returned: 0, signed: 0 }
  hasLeftOutFiles = false
  hasSupportFiles = false
  /** The license texts of the Python runtime. */
  licenses: NamedFile | undefined
  readonly verifications = new Map<VerificationKind, number>()
  readonly settings = new Map<string, Settings>()
  readonly programs = new Map<string, NamedFile | undefined>()
  readonly shared = new Map<string, NamedFile>()
  /** Whether `shared` omits files because there are too many. */
  hasMoreShared = false
  python: PythonProgram | undefined
  readonly rows: Row[] = []
  readonly folders = new Set<string>()
  purpose = ''
  started = Number.POSITIVE_INFINITY
  /** The command of the first task that has one. */
  command = ''
  #okExit: readonly number[] = []
  #isPartStored = true
  #partShared: readonly NamedFile[] = []
  readonly #formatCell: (cell: string) => string

  constructor(version: Header['version']) {
    this.#formatCell = version === 1 ? formatFirstVersionCell : formatCsvCell
  }

  addPart(line: PartLine, { manifest }: SignedManifest, module: Described, shared?: Described): void {
    this.#okExit = line.okExit
    this.#isPartStored = [line.module, line.shared ?? line.module].every(({ stored }) => stored)
    this.purpose = manifest.purpose
    this.started = Math.min(this.started, manifest.created)
    const settings = { ...manifest.resources, f: line.loweredF ?? manifest.f, assurance: line.assurance }
    setIfFew(this.settings, Object.values(settings).join(), settings)
    setIfFew(this.programs, manifest.module, this.#filesOf(module)[0])
    this.#partShared = shared ? this.#filesOf(shared) : []
    for (const file of this.#partShared.filter(({ name }) => !SUPPORT_FILE.test(name))) {
      setIfFew(this.shared, file.sha256, file)
      this.hasMoreShared ||= !this.shared.has(file.sha256)
    }
    this.hasSupportFiles ||= this.#partShared.some(({ name }) => SUPPORT_FILE.test(name))
    this.licenses ??= this.#partShared.find(({ name }) => name === LICENSES_FILE)
  }

  /** @returns the task's line in the table */
  async addTask(line: TaskLine, input: Described, output: Described | undefined): Promise<string> {
    const { name, result } = line
    const { env = [], args = [] } = input.layout?.command ?? {}
    const command = formatCommand([...env, ...args])
    const [inputs, outputs] = [this.#filesOf(input), output ? this.#filesOf(output) : []]
    if (this.command === '') this.python = await describePython(input, inputs, this.#partShared)
    this.command ||= command
    const status = this.#count(line, output?.layout)
    const verification = result ? this.#verificationOf(result) : ''
    const preview = previewOf(await readStart(output, 'stdout', PREVIEW_BYTES))
    if (this.rows.length < MAX_ROWS)
      this.rows.push({
        name,
        status,
        preview: this.python?.isFunction
          ? formatAnswers(await readStart(output, ANSWER_FILE, PYTHON_READ_BYTES))
          : preview.length > MAX_PREVIEW_LINES
            ? [...preview.slice(0, MAX_PREVIEW_LINES), '…']
            : preview,
        verification,
        inputs: inputs.slice(0, 4),
        outputs: outputs.slice(0, 4),
      })
    const seconds = result?.cpuTimeMs === undefined ? '' : (result.cpuTimeMs / 1000).toFixed(3)
    const cells = [
      name,
      status,
      output?.layout?.exitCode,
      preview.join(' '),
      verification,
      result?.volunteers,
      result?.receipts,
    ]
    const answers = this.python?.isFunction ? outputs.find(({ name }) => name === ANSWER_FILE) : undefined
    const places = [(answers ?? output?.content.stored?.files[0])?.path, inputs[0]?.path]
    const row = [...cells, seconds, result?.fuel, ...places, command]
    return `${row.map((cell) => this.#formatCell(visible(String(cell ?? '')))).join(',')}\n`
  }

  #count({ input, result, failure, excerpt }: TaskLine, layout: Layout | undefined): string {
    const { counts, receipts } = this
    counts.tasks++
    if (result === undefined) return failure === undefined ? 'no result' : `no result: ${FAILURES[failure]}`
    counts.results++
    if (!(this.#isPartStored && input.stored && result.output.stored)) counts.lost++
    counts.resumed += Number(result.isResumed === true)
    receipts.returned += result.volunteers
    receipts.signed += result.receipts
    if (layout === undefined) return excerpt === undefined ? 'output lost' : 'withheld'
    const hasRaised = this.python?.isFunction && layout.exitCode === CALL_RAISED
    const ending = result.trap ?? (hasRaised ? 'a call raised an exception' : `exit code ${layout.exitCode}`)
    // No volunteer signs `okExit`, so it cannot make a task "ok".
    const [count, status] = isSuccess(result.trap, layout, [])
      ? (['succeeded', 'ok'] as const)
      : isSuccess(result.trap, layout, this.#okExit)
        ? (['tolerated', `${ending} (accepted by the authors)`] as const)
        : (['failed', `failed: ${ending}`] as const)
    counts[count]++
    return status
  }

  #verificationOf(result: RecordedResult): string {
    const { volunteers, isResumed } = result
    const kind = classifyVerification(result)
    this.verifications.set(kind, (this.verifications.get(kind) ?? 0) + 1)
    const text = {
      ...VERIFICATIONS,
      agreed: `${volunteers} equal results`,
      confirmed: `equal results from ${counted(volunteers, 'volunteer')} and the researcher's computer`,
    }[kind]
    return isResumed ? `${text}, partly from a shared checkpoint` : text
  }

  /** Notes where the files are, and returns those that are not empty. */
  #filesOf({ content: { stored }, layout }: Described): NamedFile[] {
    return (stored?.files ?? []).flatMap((file, i) => {
      if (file.path !== undefined) this.folders.add(file.path.slice(0, file.path.indexOf('/') + 1))
      else if (file.bytes > 0) this.hasLeftOutFiles = true
      return file.bytes === 0 ? [] : { ...file, name: layout?.files[i]?.name ?? '' }
    })
  }
}

const FAILURES = {
  time: 'out of time',
  memory: 'out of memory',
  'volunteer-time': "beyond a volunteer's time limit",
  'volunteer-memory': "beyond a volunteer's memory limit",
  module: 'the program was refused',
  engine: 'the engine failed',
} as const

function classifyVerification({ decidedBy, volunteers }: RecordedResult): VerificationKind {
  if (decidedBy === 'referee') return volunteers > 0 ? 'confirmed' : 'referee'
  if (decidedBy === 'checker' || decidedBy === 'majority') return decidedBy
  return volunteers > 1 ? 'agreed' : decidedBy === 'own' ? 'own' : 'single'
}

/** Reads nothing of content with a left-out file, because the result must not depend on what a reader supplies. */
async function readStart(data: Described | undefined, name: string, length: number): Promise<Buffer> {
  const file = data?.layout?.files.findIndex((one) => one.name === name) ?? -1
  const isComplete = data?.content.stored?.files.every(({ path, bytes }) => path !== undefined || bytes === 0)
  return asBuffer((file >= 0 && isComplete && (await data?.readStart?.(file, length))) || new Uint8Array())
}

async function describePython(
  input: Described,
  inputs: readonly NamedFile[],
  shared: readonly NamedFile[],
): Promise<PythonProgram | undefined> {
  const args = findScriptArgs(input.layout?.command?.args ?? [])
  if (args === undefined) return undefined
  const isFunction = args[0] === FUNCTION_SCRIPT
  const wanted = isFunction ? 'stdin' : args[0]?.replace(/^\.?\//, '')
  return {
    isFunction,
    command: formatCommand(['python', ...args]),
    file: [...inputs, ...shared].find(({ name }) => name === wanted),
    sources: isFunction ? findSources(await readStart(input, 'stdin', PYTHON_READ_BYTES)) : [],
  }
}

function formatCommand(words: readonly string[]): string {
  return words.map(quoted).join(' ').slice(0, MAX_COMMAND_LENGTH)
}

function setIfFew<Value>(map: Map<string, Value>, key: string, value: Value): void {
  if (map.size < MAX_LISTED && !map.has(key)) map.set(key, value)
}

function quoted(word: string): string {
  return /^[\w%+,./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
}

/** The first lines of a text, without blank ones. None for binary data. */
function previewOf(start: Uint8Array): string[] {
  const isCut = start.byteLength === PREVIEW_BYTES
  const text = Buffer.from(start).toString()
  const whole = isCut ? text.replace(/\ufffd$/, '') : text
  if (whole.includes('\0') || whole.includes('\ufffd')) return []
  const lines = (isCut ? `${whole}…` : whole).split('\n')
  return lines.map((line) => line.replace(/[\t\r ]+/g, ' ').replace(/^ | $/g, '')).filter(Boolean)
}

/** Version 1 protects only the start of a cell. Its records verify only while this stays as it is. */
function formatFirstVersionCell(cell: string): string {
  const text = /^[-+=@]/.test(cell) && !/^[-+][\d.]+(?:e[-+]?\d+)?$/i.test(cell) ? `'${cell}` : cell
  return /[",;]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}
