import { formatTable } from '../../apps/cli/src/terminal/table.ts'

/** Prints a line of progress. */
export type ProgressLogger = (text: string) => void

/** A value to compare a result with, measured in the same run or taken from the literature. `value` is null if it is unknown. */
export interface ReferenceValue {
  readonly what: string
  readonly value: number | null
}

/** One row of the table that `npm run bench` prints. `--json` prints these fields as they are. */
export interface BenchmarkResult {
  /** The measure's id in docs/internals/benchmarks.md, such as `M-19`. */
  readonly id: string
  readonly what: string
  readonly value: number
  readonly unit: string
  /** The worst acceptable value. It is infinite if the measure has only a target, which the control must then miss. */
  readonly least: number
  /** The target value. */
  readonly aim: number
  readonly better: 'higher' | 'lower'
  /** Values to compare with. The table shows the ratio to the first one that is not null. */
  readonly references: readonly ReferenceValue[]
  /** A deliberately bad run. It must be worse than the worst acceptable value, which shows that the benchmark can fail. */
  readonly control: { readonly what: string; readonly value: number }
  /** Whether docs/researchers/speed.md shows this figure. If so, docs/internals/benchmarks.md does not repeat it. */
  readonly isInUserTable?: boolean
}

/** Rows of cells. The first row holds the columns' titles. */
export type Table = readonly (readonly string[])[]

export interface BenchmarkReport {
  /** Empty if the benchmark cannot run on this machine. */
  readonly results: readonly BenchmarkResult[]
  /** The table for docs/researchers/speed.md. Default: the description and figure of each result with `isInUserTable`. */
  readonly userTable?: Table
}

/** Maps each verdict's spelling in `--json` to its label in the table. */
const VERDICTS = {
  'aim reached': 'target reached',
  'least reached': 'minimum reached',
  MISSED: 'MISSED',
  'CONTROL NOT FLAGGED': 'CONTROL NOT FLAGGED',
}

const COLUMNS = ['measure', 'figure', 'minimum', 'target', 'reference', 'ratio', 'control', 'verdict']

/**
 * Rates a result against its worst acceptable value and its target. If the deliberately bad run has an acceptable value too,
 * the verdict is a failure.
 */
export function benchmarkVerdict(measure: BenchmarkResult): keyof typeof VERDICTS {
  const bound = Number.isFinite(measure.least) ? measure.least : measure.aim
  if (reaches(measure, measure.control.value, bound)) return 'CONTROL NOT FLAGGED'
  if (reaches(measure, measure.value, measure.aim)) return 'aim reached'
  return reaches(measure, measure.value, measure.least) ? 'least reached' : 'MISSED'
}

export function hasBenchmarkPassed(measure: BenchmarkResult): boolean {
  return ['aim reached', 'least reached'].includes(benchmarkVerdict(measure))
}

export function formatBenchmarkTable(measures: readonly BenchmarkResult[]): string {
  const rows = measures.map((measure) => [
    `${measure.id} ${measure.what}`,
    `${formatFigure(measure.value)} ${measure.unit}`,
    Number.isFinite(measure.least) ? formatFigure(measure.least) : 'none',
    formatFigure(measure.aim),
    formatReferences(measure.references),
    formatRatio(measure),
    `${measure.control.what}: ${formatFigure(measure.control.value)}`,
    VERDICTS[benchmarkVerdict(measure)],
  ])
  return formatTable(
    COLUMNS.map((title) => ({ title, align: 'left' })),
    rows,
  )
}

/** Formats a number with three significant digits, or as an integer from 100 up. */
export function formatFigure(value: number): string {
  return Math.abs(value) >= 100 ? value.toFixed(0) : value.toPrecision(3)
}

function reaches(measure: BenchmarkResult, value: number, bound: number): boolean {
  return measure.better === 'higher' ? value >= bound : value <= bound
}

function formatReferences(references: readonly ReferenceValue[]): string {
  return references
    .map(({ what, value }) => `${what}: ${value === null ? 'not installed' : formatFigure(value)}`)
    .join('; ')
}

function formatRatio({ value, references }: BenchmarkResult): string {
  const first = references.find((reference) => reference.value !== null)
  return first?.value == null ? '' : formatFigure(value / first.value)
}
