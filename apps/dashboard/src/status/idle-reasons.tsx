import type { ForecastView, ReasonCode, StateReasonView, WorkStateView } from '@askee/client'
import { findReasonRule } from '@askee/idle/governor/rules'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionButton, type ActionRunner } from '../components/actions.tsx'
import { Caption, Section } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { type ChartInterval, DayChart } from '../components/day-chart.tsx'
import { count, duration, messages } from '../i18n/index.ts'
import { describeMeasurement, describeReason, describeStanding } from '../i18n/status-text.ts'
import { applyOverride } from './work-now.ts'

/**
 * Lists why the computer is or is not working, with a remedy for each reason, and shows when the rules allow work next.
 * The caller shows the headline and the errors of `actions`.
 */
export function IdleReasons(props: {
  work: WorkStateView
  actions: ActionRunner
  reload(): void
}): JSX.Element {
  const { work, actions, reload } = props
  const forecast = useAgentQuery((agent) => agent.forecast()).value
  const start = forecast === undefined ? null : probableStart(work, forecast)
  return (
    <>
      <ul class="tasks">
        {work.reasons.map((reason) => (
          <li key={`${reason.code}${reason.project}`}>
            <Caption text={describeStanding({ ...reason, until: null }, messages)} note={factsOf(reason)} />
            <Help reason={reason} actions={actions} reload={reload} />
          </li>
        ))}
      </ul>
      {start !== null && <p>{messages.why.probably(start)}</p>}
      {forecast !== undefined && work.state !== 'unused' && (
        <Next forecast={{ ...forecast, stretches: applyOverride(forecast.stretches, work) }} />
      )}
    </>
  )
}

/** Formats a reason's measured value, threshold, start time and, if known, end time. */
function factsOf(reason: StateReasonView): string {
  const { code, since, until, error } = reason
  return [
    describeMeasurement(reason, messages, count),
    messages.why.since(since),
    // The end of an override is exact, and stands below the buttons.
    until === null || code === 'person/run-anyway'
      ? ''
      : messages.why[code.startsWith('admission/') ? 'excludedUntil' : 'until'](until),
    error === undefined ? '' : `(${error.message ?? error.code})`,
  ]
    .filter((text) => text !== '')
    .join(' ')
}

/** The screens on which the user can remove a reason that no rule causes. */
const SCREENS = {
  'consent/none': 'join',
  'consent/expired': 'join',
  'work/reputation': 'join',
  'work/requester-isolated': 'consents',
  'safety/log-held': 'audit',
  'work/none': 'join',
  'work/uncovered': 'join',
  'work/requester-away': 'join',
  'work/limited-relay': 'join',
} as const satisfies Partial<Record<ReasonCode, string>>

/** The remedy for a reason, if it has one. */
function Help(props: { reason: StateReasonView; actions: ActionRunner; reload(): void }): JSX.Element | null {
  const { reason, actions, reload } = props
  const { code, source } = reason
  if (code === 'person/run-anyway') return null
  if (source === 'person') {
    const text = messages.why.helps.resume
    return <ActionButton text={text} actions={actions} act={(agent) => agent.resumeWork().then(reload)} />
  }
  const screen = SCREENS[code as keyof typeof SCREENS]
  const rule = findReasonRule(code)?.rule
  if (screen === undefined && rule === undefined) return null
  return (
    <LinkButton
      text={messages.why.helps[screen ?? 'rules']}
      href={screen === undefined ? `#rules/${rule}` : `#${screen}`}
    />
  )
}

/** When work will probably resume, based on the same day last week; null if unknown. */
function probableStart({ state, reasons }: WorkStateView, { basis, stretches }: ForecastView): number | null {
  const isRuled = state === 'waiting' && reasons[0]?.source === 'rules' && reasons[0].code !== 'rules/hours'
  if (!isRuled || basis !== 'last-week' || stretches[0]?.reasons.length === 0) return null
  return stretches.find((stretch) => stretch.reasons.length === 0)?.from ?? null
}

function Next({ forecast: { basis, stretches } }: { forecast: ForecastView }): JSX.Element {
  const drawn = stretches.map(({ from, to, reasons }): ChartInterval => {
    const [code] = reasons
    const shape = code === undefined ? 'soon' : code === 'rules/hours' ? 'none' : 'wait'
    const name = code === undefined ? '' : describeReason(code, messages)
    return { shape, name, at: from, length: to - from }
  })
  const work = drawn.reduce((sum, { shape, length }) => (shape === 'soon' ? sum + length : sum), 0)
  return (
    <Section title={messages.why.expected} note={messages.why.ofWork(duration(work))}>
      <DayChart from={stretches[0]?.from ?? Date.now()} now="first" stretches={drawn} />
      <p class="quiet small">{messages.why.bases[basis]}</p>
    </Section>
  )
}
