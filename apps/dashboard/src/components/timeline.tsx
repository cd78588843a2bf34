import type { QuarterHourActivityView } from '@askee/client'
import { DAY } from '@askee/core/units'
import type { JSX } from 'preact'
import { duration, messages } from '../i18n/index.ts'
import { type ChartInterval, DayChart } from './day-chart.tsx'

/** A chart of this computer's work and waits in the last 24 hours, with totals below it. */
export function Timeline({ quarters }: { quarters: readonly QuarterHourActivityView[] }): JSX.Element {
  const stretches = toChartIntervals(quarters)
  const sums = totalTimeByActivity(stretches)
  const known = sums.reduce((sum, { length }) => sum + length, 0)
  const rest: Part = { shape: 'none', name: messages.timeline.rest, length: Math.max(0, DAY - known) }
  return (
    <>
      <DayChart from={Date.now() - DAY} now="last" stretches={stretches} />
      <dl class="key">
        {groupByShape([...sums, rest]).map(({ shape, name, length, causes }) => (
          <div key={shape}>
            <dt>
              <i class={shape} />
              {name}
            </dt>
            <dd>{inWholeSeconds(length)}</dd>
            {causes.map((cause) => (
              <dd key={cause.name} class="quiet small">
                {cause.name}: {inWholeSeconds(cause.length)}
              </dd>
            ))}
          </div>
        ))}
      </dl>
    </>
  )
}

const inWholeSeconds = (milliseconds: number): string => duration(Math.round(milliseconds / 1000) * 1000)

type Part = Pick<ChartInterval, 'shape' | 'name' | 'length'>

/** Gives the legend one entry for each mark. An entry with several causes lists them below its total. */
function groupByShape(parts: readonly Part[]): (Part & { causes: readonly Part[] })[] {
  const { waited, rest } = messages.timeline
  return [...new Set(parts.map(({ shape }) => shape))].map((shape) => {
    const own = parts.filter((part) => part.shape === shape)
    const name = own.length === 1 ? (own[0] as Part).name : shape === 'wait' ? waited : rest
    const length = own.reduce((sum, part) => sum + part.length, 0)
    return { shape, name, length, causes: own.filter((part) => part.name !== name) }
  })
}

/** Sums the time spent in each activity. Work is always listed first. The other activities follow, longest first. */
function totalTimeByActivity(stretches: readonly ChartInterval[]): readonly Part[] {
  const sums = new Map<string, Part>()
  for (const { name, shape, length } of stretches) {
    sums.set(name, { name, shape, length: length + (sums.get(name)?.length ?? 0) })
  }
  const name = messages.timeline.worked
  const worked = sums.get(name) ?? { name, shape: 'work', length: 0 }
  sums.delete(name)
  return [worked, ...[...sums.values()].sort((a, b) => b.length - a.length)]
}

/** Converts totals per quarter hour to chart intervals. The order within a quarter hour is unknown, so work is drawn first. */
function toChartIntervals(quarters: readonly QuarterHourActivityView[]): readonly ChartInterval[] {
  const stretches: ChartInterval[] = []
  for (const quarter of quarters) {
    let { at } = quarter
    for (const { shape, name, length } of partsOf(quarter)) {
      const last = stretches[stretches.length - 1]
      if (last?.name === name && last.at + last.length >= at) {
        stretches[stretches.length - 1] = { ...last, length: last.length + length }
      } else stretches.push({ shape, name, at, length })
      at += length
    }
  }
  return stretches
}

function partsOf({ worked, paused, waited, reasons }: QuarterHourActivityView): readonly Part[] {
  const text = messages.timeline
  const why = Object.entries(reasons).map(([code, length]): Part => {
    return { shape: code === 'rules/hours' ? 'none' : 'wait', name: text.waits[code] ?? text.waited, length }
  })
  const explainedMs = why.reduce((sum, { length }) => sum + length, 0)
  const parts: readonly Part[] = [
    { shape: 'work', name: text.worked, length: worked },
    { shape: 'held', name: text.paused, length: paused },
    ...why,
    { shape: 'wait', name: text.waited, length: Math.max(0, waited - explainedMs) },
  ]
  return parts.filter(({ length }) => length > 0)
}
