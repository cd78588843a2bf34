import type { TimelineLaneView, TimelineView } from '@askee/client'
import { DAY, HOUR, MINUTE, SECOND } from '@askee/core/units'
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { usePolledQuery } from '../agent/polling.ts'
import { ErrorAlert } from '../components/basics.tsx'
import { Button, Dropdown, TextField } from '../components/controls.tsx'
import { historyMessages as text } from '../i18n/history.ts'
import { delay, span } from '../i18n/index.ts'
import { exactMoment, GapNote, MachineName } from './story.tsx'

const PAGE_SIZE = 8
const PERIODS = [DAY, HOUR, 10 * MINUTE, MINUTE]
const POLL_PAUSE = 5 * SECOND
/** The lowest bar, in percent of its lane. One task must stay visible on a machine that can run 64. */
const MIN_HEIGHT = 12

/** What each machine did for a job over time. Each activity has a labeled lane, so that no color needs to be recognized. */
export function JobTimeline({ campaign, isRunning }: { campaign: string; isRunning: boolean }): JSX.Element {
  const [query, setQuery] = useState({ offset: 0, search: '', lastMs: 0 })
  const { offset, search, lastMs } = query
  const { value, error } = usePolledQuery(
    (agent) => agent.jobTimeline(campaign, { ...query, limit: PAGE_SIZE, lastMs: lastMs || undefined }),
    JSON.stringify([campaign, isRunning, query]),
    () => isRunning,
    POLL_PAUSE,
  )
  const all = value?.machineCount ?? 0
  const hasPages = all > PAGE_SIZE || offset > 0
  const lastOffset = Math.max(0, Math.ceil(all / PAGE_SIZE) - 1) * PAGE_SIZE
  const turnPage = (by: number): void =>
    setQuery({ ...query, offset: Math.max(0, Math.min(lastOffset, offset + by * PAGE_SIZE)) })
  return (
    <section class="job-timeline">
      <div class="head">
        <p class="quiet small">{text.note}</p>
        <span class="pick filter">
          <label class="unseen" for="period">
            {text.period}
          </label>
          <Dropdown
            id="period"
            value={lastMs}
            options={[0, ...PERIODS].map((one) => [one, one === 0 ? text.whole : text.last(span(one))])}
            onChange={(one) => setQuery({ search, lastMs: one, offset: 0 })}
          />
        </span>
      </div>
      {(hasPages || search !== '') && (
        <div class="fields">
          <TextField
            id="machine"
            label={text.search}
            maxLength={200}
            value={search}
            onInput={(one) => setQuery({ search: one, lastMs, offset: 0 })}
          />
        </div>
      )}
      {value && <Chart timeline={value} />}
      {hasPages && (
        <div class="lane-pages">
          <Button text={text.previous} onClick={() => turnPage(-1)} />
          <span role="status">
            {text.page({ first: Math.min(all, offset + 1), last: Math.min(all, offset + PAGE_SIZE), all })}
          </span>
          <Button text={text.next} onClick={() => turnPage(1)} />
        </div>
      )}
      <GapNote gap={value?.gap ?? null} />
      <ErrorAlert error={error} />
    </section>
  )
}

function Chart({ timeline }: { timeline: TimelineView }): JSX.Element {
  const { from, to, total, referee, machines, machineCount, names } = timeline
  if (machineCount + referee.length === 0) return <p class="quiet">{text.empty}</p>
  const row = (key: string, name: ComponentChildren, lanes: readonly TimelineLaneView[]): JSX.Element => (
    <li key={key}>
      <h3>{name}</h3>
      {lanes.map((lane) => (
        <Lane key={lane.activity} lane={lane} from={from} to={to} />
      ))}
    </li>
  )
  return (
    <div class="small">
      <div class="lane lane-axis quiet">
        <div>
          <time>{exactMoment(from)}</time>
          <time>{exactMoment(to)}</time>
        </div>
      </div>
      <ul>
        {machineCount > 1 && row('total', text.total(machineCount), total)}
        {referee.length > 0 && row('referee', text.referee, referee)}
        {machines.map(({ node, lanes }) => row(node, <MachineName node={node} names={names} />, lanes))}
      </ul>
    </div>
  )
}

function Lane({ lane, from, to }: { lane: TimelineLaneView; from: number; to: number }): JSX.Element {
  const { activity, levels, peak, totalMs } = lane
  const outline = levels.map(
    (level) => `V${level > 0 ? 100 - Math.max(MIN_HEIGHT, Math.round((100 * level) / peak)) : 100}h1`,
  )
  const isActive = levels.map((level) => level > 0)
  const timeOf = (interval: number): string => exactMoment(from + ((to - from) * interval) / levels.length)
  const period = {
    from: timeOf(Math.max(0, isActive.indexOf(true))),
    to: timeOf(isActive.lastIndexOf(true) + 1),
  }
  return (
    <div class="lane" data-activity={activity}>
      <span>{text.steps[activity]}</span>
      <svg role="img" viewBox={`0 0 ${levels.length} 100`} preserveAspectRatio="none">
        <title>{text.between(period)}</title>
        <path d={`M0 100${outline.join('')}V100z`} />
      </svg>
      <span class="quiet">
        {delay(totalMs)}
        {peak > 1 && ` · ${text.peak(peak)}`}
      </span>
    </div>
  )
}
