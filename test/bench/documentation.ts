/** `--write`: puts a benchmark's figures into the documentation, between `<!-- bench ID -->` and `<!-- /bench -->`. */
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

export const USERS_PAGE = 'docs/reference/measurements.md'
export const CONTRIBUTORS_PAGE = 'docs/internals/benchmarks.md'
const ROOT = join(import.meta.dirname, '../..')

/** Describes the version and the hardware. Call it before measuring, so that the load is that of other programs. */
export function describeSetup(): string {
  const commit = execFileSync('git', ['-C', ROOT, 'rev-parse', '--short', 'HEAD'], {
    encoding: 'utf8',
  }).trim()
  const hardware = `${availableParallelism()} CPUs (${cpus()[0]?.model}) and ${Math.round(totalmem() / 2 ** 30)} GiB of memory`
  const system = `${type()} ${release().split('.', 2).join('.')} and Node ${process.versions.node}`
  return `It measured Askee ${AGENT_VERSION} (commit ${commit}) on ${hardware}, with ${system}. The load average at the start was ${loadavg()[0]?.toFixed(1)}.`
}

/**
 * Replaces the tables of the measure `id`. A figure that misses its limit is written, and marked.
 * @param reports one for each benchmark of the measure
 * @throws Error without writing, if a benchmark was skipped or has an invalid result, or the measure has no table
 */
export function writeTables(
  id: string,
  reports: readonly BenchmarkReport[],
  caption: string,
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
  const replace = (page: string, table: Table): boolean =>
    replaceBlock(join(root, page), id, `${formatMarkdownTable(table)}\n\n${caption}`)
  if (!replace(CONTRIBUTORS_PAGE, [['measure', 'limit', 'aim', 'figure'], ...results.map(formatRatedRow)]))
    throw new Error(`not written: ${CONTRIBUTORS_PAGE} has no table for ${id}`)
  const plain = [
    ['what', 'measured'],
    ...results.map(({ what, value, unit }) => [what, withUnit(value, unit)]),
  ]
  replace(USERS_PAGE, reports.find(({ userTable }) => userTable)?.userTable ?? plain)
}

export function formatMarkdownTable([titles = [], ...rows]: Table): string {
  return [titles, titles.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

/** Returns whether the page has a block for `id`. */
function replaceBlock(path: string, id: string, content: string): boolean {
  const page = readFileSync(path, 'utf8')
  const block = new RegExp(`(?<=<!-- bench ${id} -->)(?:(?!<!--).)*(?=<!-- /bench -->)`, 's')
  if (!block.test(page)) return false
  writeFileSync(
    path,
    page.replace(block, () => `\n${content}\n`),
  )
  return true
}

function formatRatedRow(result: BenchmarkResult): string[] {
  const { what, least, aim, value, unit } = result
  const mark = benchmarkVerdict(result) === 'MISSED' ? ', **missed**' : ''
  return [what, withUnit(least, unit), withUnit(aim, unit), `${withUnit(value, unit)}${mark}`]
}

function withUnit(value: number, unit: string): string {
  return Number.isFinite(value) ? `${Number(formatFigure(value))} ${unit}`.trim() : 'none'
}
