/** Reduces the index to what the page, the table and the metadata show. The writer and the verifier both feed it. */
import type { SignedManifest } from '@askee/compute-protocol/manifest'
import type { Layout } from './layout.ts'
import { visible } from './paths.ts'
import type { Content, FileRef, PartLine, RecordedResult, TaskLine } from './schema.ts'

/** How many tasks, files and settings the page lists. */
export const MAX_ROWS = 200
const MAX_LISTED = 30
export const PREVIEW_BYTES = 240
const MAX_COMMAND_LENGTH = 2000

export const TABLE_HEADER =
  '\ufefftask,status,exit_code,output_start,verified_by,volunteers,receipts,cpu_seconds,fuel,output,input,command\n'

export const VERIFICATIONS = {
  agreed: 'equal results from several volunteers',
  referee: "computed on the researcher's computer",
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
}

export interface NamedFile extends FileRef {
  readonly name: string
}

export interface Row {
  readonly name: string
  /** `ok`, or why the task failed or has no result. */
  readonly status: string
  readonly preview: string
  readonly verification: string
  /** The first of its files. */
  readonly inputs: readonly NamedFile[]
  readonly outputs: readonly NamedFile[]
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
  readonly counts = { tasks: 0, succeeded: 0, failed: 0, results: 0, replaced: 0, resumed: 0, lost: 0 }
  /** `returned`: the results that volunteers returned. `signed`: those whose receipts the record has. */
  readonly receipts = { returned: 0, signed: 0 }
  hasLeftOutFiles = false
  readonly verifications = new Map<VerificationKind, number>()
  readonly settings = new Map<string, Settings>()
  readonly programs = new Map<string, NamedFile | undefined>()
  readonly shared = new Map<string, NamedFile>()
  readonly rows: Row[] = []
  readonly folders = new Set<string>()
  purpose = ''
  started = Number.POSITIVE_INFINITY
  /** The command of the first task that has one. */
  command = ''
  #okExit: readonly number[] = []
  #isPartStored = true

  addPart(line: PartLine, { manifest }: SignedManifest, module: Described, shared?: Described): void {
    this.#okExit = line.okExit
    this.#isPartStored = [line.module, line.shared ?? line.module].every(({ stored }) => stored)
    this.purpose = manifest.purpose
    this.started = Math.min(this.started, manifest.created)
    const settings = { ...manifest.resources, f: line.loweredF ?? manifest.f, assurance: line.assurance }
    setIfFew(this.settings, Object.values(settings).join(), settings)
    setIfFew(this.programs, manifest.module, this.#filesOf(module)[0])
    for (const file of shared ? this.#filesOf(shared) : []) setIfFew(this.shared, file.sha256, file)
  }

  /**
   * @param start the first {@link PREVIEW_BYTES} of the standard output
   * @returns the task's line in the table
   */
  addTask(line: TaskLine, input: Described, output: Described | undefined, start: Uint8Array): string {
    const { name, result } = line
    const { env = [], args = [] } = input.layout?.command ?? {}
    const command = [...env, ...args].map(quoted).join(' ').slice(0, MAX_COMMAND_LENGTH)
    const [inputs, outputs] = [this.#filesOf(input), output ? this.#filesOf(output) : []]
    const status = this.#count(line, output?.layout)
    const verification = result ? this.#verificationOf(result) : ''
    const preview = previewOf(start)
    this.command ||= command
    if (this.rows.length < MAX_ROWS)
      this.rows.push({
        name,
        status,
        preview,
        verification,
        inputs: inputs.slice(0, 4),
        outputs: outputs.slice(0, 4),
      })
    const seconds = result?.cpuTimeMs === undefined ? '' : (result.cpuTimeMs / 1000).toFixed(3)
    const cells = [
      name,
      status,
      output?.layout?.exitCode,
      preview,
      verification,
      result?.volunteers,
      result?.receipts,
    ]
    const places = [output?.content.stored?.files[0]?.path, inputs[0]?.path]
    return `${[...cells, seconds, result?.fuel, ...places, command].map(csvCell).join(',')}\n`
  }

  #count({ input, result, failure }: TaskLine, layout: Layout | undefined): string {
    const { counts, receipts } = this
    counts.tasks++
    if (result === undefined) return failure === undefined ? 'no result' : `no result: ${FAILURES[failure]}`
    counts.results++
    if (!(this.#isPartStored && input.stored && result.output.stored)) counts.lost++
    counts.resumed += Number(result.isResumed === true)
    receipts.returned += result.volunteers
    receipts.signed += result.receipts
    if (layout === undefined) return 'output lost'
    const isOk = isSuccess(result.trap, layout, this.#okExit)
    counts[isOk ? 'succeeded' : 'failed']++
    return isOk ? 'ok' : `failed: ${result.trap ?? `exit code ${layout.exitCode}`}`
  }

  #verificationOf({ decidedBy, volunteers, isResumed }: RecordedResult): string {
    const kind = decidedBy !== 'volunteers' ? decidedBy : volunteers > 1 ? 'agreed' : 'single'
    this.verifications.set(kind, (this.verifications.get(kind) ?? 0) + 1)
    const text = kind === 'agreed' ? `${volunteers} equal results` : VERIFICATIONS[kind]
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

function setIfFew<Value>(map: Map<string, Value>, key: string, value: Value): void {
  if (map.size < MAX_LISTED && !map.has(key)) map.set(key, value)
}

function quoted(word: string): string {
  return /^[\w%+,./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
}

/** The first lines of a text on one line. Empty for binary data. */
function previewOf(start: Uint8Array): string {
  const isCut = start.byteLength === PREVIEW_BYTES
  const text = Buffer.from(start).toString()
  const whole = isCut ? text.replace(/\ufffd$/, '') : text
  if (whole.includes('\0') || whole.includes('\ufffd')) return ''
  return whole.replace(/[\t\n\r ]+/g, ' ').replace(/^ | $/g, '') + (isCut ? '…' : '')
}

/** A spreadsheet would evaluate a cell that begins like a formula, unless it is a number. */
function csvCell(value: string | number | null | undefined): string {
  const cell = visible(String(value ?? ''))
  const text = /^[-+=@]/.test(cell) && !/^[-+][\d.]+(?:e[-+]?\d+)?$/i.test(cell) ? `'${cell}` : cell
  return /[",;]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}
