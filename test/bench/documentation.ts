/** `--write`: puts a benchmark's figures into the documentation. Each figure goes to one of two pages. */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism, cpus, loadavg, release, totalmem, type } from 'node:os'
import { join } from 'node:path'
import { AGENT_VERSION } from '../../apps/agent/src/version.ts'
import {
  type BenchmarkReport,
  type BenchmarkResult,
  benchmarkVerdict,
  formatFigure,
  type Table,
} from './measure.ts'

/** Has a table for each measure that users ask about, between `<!-- bench ID -->` and `<!-- /bench -->`. */
export const USERS_PAGE = 'docs/researchers/speed.md'
/** Has one table with all other figures, in the block `<!-- bench all -->`. Each row begins with its measure's id. */
export const CONTRIBUTORS_PAGE = 'docs/internals/benchmarks.md'
const ROOT = join(import.meta.dirname, '../..')
const COLUMNS = ['measure', 'what', 'limit', 'aim', 'figure', 'measured with']

export interface Setup {
  /** Askee's version and commit. */
  readonly version: string
  /** The CPUs, the memory, the system and Node. The users' page states each once, in the block `<!-- bench hardware -->`. */
  readonly hardware: string
  /** The load, and the benchmark's options if it had any. */
  readonly conditions: string
}

/** Call it before measuring, so that the load is that of other programs. */
export function describeSetup(options: readonly string[] = []): Setup {
  const commit = execFileSync('git', ['-C', ROOT, 'rev-parse', '--short', 'HEAD'], {
    encoding: 'utf8',
  }).trim()
  const parts = `${availableParallelism()} CPUs (${cpus()[0]?.model}), ${Math.round(totalmem() / 2 ** 30)} GiB`
  const system = `${type()} ${release().split('.', 2).join('.')}, Node ${process.versions.node}`
  const load = `load ${loadavg()[0]?.toFixed(1)}`
  return {
    version: `Askee ${AGENT_VERSION} (${commit})`,
    hardware: `${parts}, ${system}`,
    conditions: options.length > 0 ? `${load}, options \`${options.join(' ')}\`` : load,
  }
}

/**
 * Replaces the figures of the measure `id`. A missed limit is always listed on the contributors' page.
 * @param reports one for each benchmark of the measure
 * @throws Error without writing, if a benchmark was skipped or has an invalid result, or a page lacks its block
 */
export function writeFigures(
  id: string,
  reports: readonly BenchmarkReport[],
  setup: Setup,
  root: string = ROOT,
): void {
  if (reports.some(({ results }) => results.length === 0))
    throw new Error('not written: a benchmark was skipped')
  const results = reports.flatMap((report) => report.results)
  for (const result of results) {
    if (!Number.isFinite(result.value)) throw new Error(`not written: no figure for "${result.what}"`)
    if (benchmarkVerdict(result) === 'CONTROL NOT FLAGGED')
      throw new Error(`not written: the control of "${result.what}" met the limit`)
  }
  const users = new Page(join(root, USERS_PAGE))
  const contributors = new Page(join(root, CONTRIBUTORS_PAGE))
  const source = citeSetup(users, setup)
  const rows = results
    .filter((result) => !result.isInUserTable || benchmarkVerdict(result) === 'MISSED')
    .map((result, index) => [id, ...formatRating(result), index === 0 ? source : ''])
  contributors.replaceBlock('all', (table) => replaceRows(table, id, rows))
  const shown = results.filter((result) => result.isInUserTable)
  if (shown.length > 0) {
    const plain = [
      ['what', 'measured'],
      ...shown.map(({ what, value, unit }) => [what, withUnit(value, unit)]),
    ]
    replaceUserTable(users, id, reports.find(({ userTable }) => userTable)?.userTable ?? plain, source)
  }
  users.save()
  contributors.save()
}

/** @throws Error if the users' page has no block for `id` */
export function writeUserTable(id: string, table: Table, setup: Setup): void {
  const users = new Page(join(ROOT, USERS_PAGE))
  replaceUserTable(users, id, table, citeSetup(users, setup))
  users.save()
}

export function formatMarkdownTable([titles = [], ...rows]: Table): string {
  return [titles, titles.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

/** A page whose changes reach the disk only with `save`. */
class Page {
  readonly #path: string
  #text: string

  constructor(path: string) {
    this.#path = path
    this.#text = readFileSync(path, 'utf8')
  }

  replaceBlock(id: string, replace: (content: string) => string): void {
    const block = new RegExp(`(?<=<!-- bench ${id} -->)(?:(?!<!--).)*(?=<!-- /bench -->)`, 's')
    if (!block.test(this.#text)) throw new Error(`not written: ${this.#path} has no block for ${id}`)
    this.#text = this.#text.replace(block, (content) => `\n${replace(content.trim())}\n`)
  }

  save(): void {
    writeFileSync(this.#path, this.#text)
  }
}

/** Returns the note that goes with a figure. It names the hardware by a number, and adds new hardware to the users' page. */
function citeSetup(users: Page, { version, hardware, conditions }: Setup): string {
  let computer = ''
  users.replaceBlock('hardware', (table) => {
    const rows = parseRows(table)
    const known = rows.find((row) => row[1] === hardware)?.[0]
    computer = known ?? String(Math.max(0, ...rows.map(([number]) => Number(number))) + 1)
    const added = known === undefined ? [[computer, hardware]] : []
    return formatMarkdownTable([['computer', 'hardware'], ...rows, ...added])
  })
  return `${version} on computer ${computer}, ${conditions}`
}

function replaceUserTable(users: Page, id: string, table: Table, source: string): void {
  users.replaceBlock(id, () => `${formatMarkdownTable(table)}\n\nBenchmark ${id}, with ${source}.`)
}

/** Returns the rows of a Markdown table, without its titles. */
function parseRows(table: string): Table {
  return table
    .split('\n')
    .slice(2)
    .map((line) => line.slice('| '.length, -' |'.length).split(' | '))
}

/** Replaces the rows of the measure `id`, and keeps the table sorted by id. */
function replaceRows(table: string, id: string, rows: Table): string {
  const others = parseRows(table).filter(([measure]) => measure !== id)
  const sorted = [...others, ...rows].sort(([a = ''], [b = '']) =>
    a.localeCompare(b, 'en', { numeric: true }),
  )
  return formatMarkdownTable([COLUMNS, ...sorted])
}

function formatRating(result: BenchmarkResult): string[] {
  const { what, least, aim, value, unit } = result
  const figure = result.isInUserTable ? '[see Speed](../researchers/speed.md)' : withUnit(value, unit)
  const mark = benchmarkVerdict(result) === 'MISSED' ? ', **missed**' : ''
  return [what, withUnit(least, unit), withUnit(aim, unit), `${figure}${mark}`]
}

function withUnit(value: number, unit: string): string {
  return Number.isFinite(value) ? `${Number(formatFigure(value))} ${unit}`.trim() : 'none'
}
