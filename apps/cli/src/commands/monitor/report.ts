import { relative } from 'node:path'
import type { AnomalyEpisode, FileErrors, SkippedFile, TelemetrySourceReport } from '@askee/behavior/monitor'
import { formatCount } from '../../terminal/count.ts'
import { escapeTerminalText } from '../../terminal/output.ts'
import { formatUtcMinute } from '../../terminal/time.ts'
import { formatGuessing, summarizeGuessing } from './guessing.ts'

/** Formats a telemetry source's current state, the reasons for it, and its earlier periods of anomalous behavior. */
export function formatSourceReport(report: TelemetrySourceReport): string[] {
  const { source, state, last, odd, guessing } = report
  const name = escapeTerminalText(source)
  const open = odd.at(-1)
  const before = (state === 'odd' ? odd.slice(0, -1) : odd).map(
    (one) =>
      `  was odd ${formatUtcMinute(one.since)} to ${formatUtcMinute(one.until)}: ${reasons(one.evidence).join('; ')}`,
  )
  if (guessing !== undefined) {
    const period = `from ${formatUtcMinute(report.first ?? last)} to ${formatUtcMinute(last)}`
    return [
      `${name}: ${summarizeGuessing(guessing)} (read ${formatCount(report.events, 'request')} ${period})`,
      ...formatGuessing(guessing),
      ...(state === 'odd' && open !== undefined ? oddLines('traffic', open).map((line) => `  ${line}`) : []),
      ...(state === 'silent' ? [`  silent since ${formatUtcMinute(last)}`] : []),
      ...before,
    ]
  }
  switch (state) {
    case 'learning':
      return [`${name}: too new to judge; the baseline needs an hour of events`]
    case 'silent':
      return [`${name}: silent since ${formatUtcMinute(last)}`, ...before]
    case 'usual':
      return [`${name}: as usual`, ...before]
    case 'odd':
      return open === undefined ? [] : [...oddLines(name, open), ...before]
  }
}

function oddLines(name: string, { since, until, tier, evidence }: AnomalyEpisode): string[] {
  const how = tier === 3 ? 'very odd' : 'odd'
  return [
    `${name}: ${how} since ${formatUtcMinute(since)}, last at ${formatUtcMinute(until)}`,
    ...reasons(evidence).map((reason) => `  ${reason}`),
  ]
}

/** A measurement is listed as a reason for an anomaly only if its anomaly score is at least this. */
const MIN_REASON_SCORE = 0.25

function reasons(evidence: AnomalyEpisode['evidence']): string[] {
  const { rate, mixture, failures, events, usualEvents, failed, usualFailed, newTypes, mostly } = evidence
  const lines: string[] = []
  if (rate >= MIN_REASON_SCORE)
    lines.push(`${formatCount(events, 'event')} in 5 minutes, usually ${rounded(usualEvents)}`)
  if (failures >= MIN_REASON_SCORE && failed > usualFailed) {
    lines.push(`${percent(failed)} failed, usually ${percent(usualFailed)}`)
  }
  if (mixture >= MIN_REASON_SCORE && mostly !== null) {
    lines.push(
      `${percent(mostly.share)} are ${escapeTerminalText(mostly.type)}, usually ${percent(mostly.usualShare)}`,
    )
  }
  if (newTypes.length > 0)
    lines.push(`never seen before: ${newTypes.slice(0, 5).map(escapeTerminalText).join(', ')}`)
  return lines
}

export function formatParseErrors({ file, count, first }: FileErrors): string[] {
  const name = escapeTerminalText(file)
  const lines = first.map(
    ({ line, why }) => `${name}${line === 0 ? '' : `:${line}`}: ${escapeTerminalText(why)}`,
  )
  const rest = count - first.length
  return rest === 0 ? lines : [...lines, `${name}: and ${formatCount(rest, 'more line')} like these`]
}

/** Names the skipped files, with one line for each reason. */
export function formatSkippedFiles(folder: string, skipped: readonly SkippedFile[]): string[] {
  return [...Map.groupBy(skipped, ({ why }) => why)].map(([why, files]) => {
    const names = files.map(({ file }) => relative(folder, file)).join(', ')
    return escapeTerminalText(`skipped ${names}: ${why}`)
  })
}

function percent(share: number): string {
  const value = 100 * share
  return `${value > 0 && value < 1 ? 'below 1' : Math.round(value)} %`
}

function rounded(value: number): string {
  return value < 1 ? 'fewer than 1' : String(Math.round(value))
}
