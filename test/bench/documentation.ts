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

/** Describes the version and the hardware. Call it before measuring, so that the load is that of other programs. */
export function describeSetup(): string {
  const commit = execFileSync('git', ['-C', ROOT, 'rev-parse', '--short', 'HEAD'], {
    encoding: 'utf8',
  }).trim()
  const hardware = `${availableParallelism()} CPUs (${cpus()[0]?.model}), ${Math.round(totalmem() / 2 ** 30)} GiB`
  const system = `${type()} ${release().split('.', 2).join('.')}, Node ${process.versions.node}`
  return `Askee ${AGENT_VERSION} (${commit}) on ${hardware}, ${system}, load ${loadavg()[0]?.toFixed(1)}`
}

/**
 * Replaces the figures of the measure `id`. A missed limit is always listed on the contributors' page.
 * @param reports one for each benchmark of the measure
 * @param setup the version, the hardware and the benchmark's options
 * @throws Error without writing, if a benchmark was skipped or has an invalid result, or a page lacks its block
 */
export function writeFigures(
  id: string,
  reports: readonly BenchmarkReport[],
  setup: string,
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
  const rows = results
    .filter((result) => !result.isInUserTable || benchmarkVerdict(result) === 'MISSED')
    .map((result, index) => [id, ...formatRating(result), index === 0 ? setup : ''])
  const path = join(root, CONTRIBUTORS_PAGE)
  const page = replaceBlock(path, 'all', (table) => replaceRows(table, id, rows))
  const shown = results.filter((result) => result.isInUserTable)
  if (shown.length > 0) {
    const plain = [
      ['what', 'measured'],
      ...shown.map(({ what, value, unit }) => [what, withUnit(value, unit)]),
    ]
    writeUserTable(id, reports.find(({ userTable }) => userTable)?.userTable ?? plain, setup, root)
  }
  writeFileSync(path, page)
}

/** @throws Error if the users' page has no block for `id` */
export function writeUserTable(id: string, table: Table, setup: string, root: string = ROOT): void {
  const path = join(root, USERS_PAGE)
  const content = `${formatMarkdownTable(table)}\n\nBenchmark ${id}, with ${setup}.`
  writeFileSync(
    path,
    replaceBlock(path, id, () => content),
  )
}

export function formatMarkdownTable([titles = [], ...rows]: Table): string {
  return [titles, titles.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

/** Returns the page's text with new content in the block `id`. */
function replaceBlock(path: string, id: string, replace: (content: string) => string): string {
  const page = readFileSync(path, 'utf8')
  const block = new RegExp(`(?<=<!-- bench ${id} -->)(?:(?!<!--).)*(?=<!-- /bench -->)`, 's')
  if (!block.test(page)) throw new Error(`not written: ${path} has no block for ${id}`)
  return page.replace(block, (content) => `\n${replace(content.trim())}\n`)
}

/** Replaces the rows of the measure `id`, and keeps the table sorted by id. */
function replaceRows(table: string, id: string, rows: Table): string {
  const others = table
    .split('\n')
    .slice(2)
    .map((line) => line.slice('| '.length, -' |'.length).split(' | '))
    .filter(([measure]) => measure !== id)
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
