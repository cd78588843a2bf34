import type { ForecastView, StateReasonView, WorkStateView } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionButton, type ActionRunner, useActionRunner } from '../components/actions.tsx'
import { Caption, ErrorAlert, Headline, ListSection, Loading, Section } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { type ChartInterval, DayChart } from '../components/day-chart.tsx'
import { OwnTransfers } from '../components/transfers.tsx'
import { count, duration, messages } from '../i18n/index.ts'
import { describeStanding, describeWorkState } from '../i18n/status-text.ts'
import { DamageAlert } from '../status/damage.tsx'

const ANYWAY_MS = 30 * 60_000

/** Explains why the computer is or is not working, what the user can do about each reason, and when work is expected next. */
export function IdleReasonsScreen(): JSX.Element {
  const { value, error, reload } = useAgentQuery((agent) => agent.state())
  const forecast = useAgentQuery((agent) => agent.forecast())
  const act = useActionRunner()
  if (value === undefined) return <Loading error={error} />
  const { say, because } = describeWorkState(value, messages)
  const start = forecast.value === undefined ? null : probableStart(value, forecast.value)
  return (
    <>
      <Headline say={say} because={start === null ? because : `${because} ${messages.why.probably(start)}`} />
      {value.reasons[0]?.source === 'rules' && value.state === 'waiting' && (
        <div class="acts">
          <ActionButton
            text={messages.why.anyway}
            class="button"
            actions={act}
            act={(agent) => agent.runAnyway({ forMs: ANYWAY_MS }).then(reload)}
          />
        </div>
      )}
      {value.damage && <DamageAlert damage={value.damage} actions={act} reload={reload} />}
      <ErrorAlert error={act.error} />
      <ListSection title={messages.why.reasons} class="tasks">
        {value.reasons.map((reason) => (
          <li key={`${reason.code}${reason.project}`}>
            <Caption text={describeStanding({ ...reason, until: null }, messages)} note={factsOf(reason)} />
            <Help reason={reason} actions={act} reload={reload} />
          </li>
        ))}
      </ListSection>
      {value.transfers !== undefined && <OwnTransfers />}
      {forecast.value !== undefined && value.state !== 'unused' && <Next forecast={forecast.value} />}
    </>
  )
}

/** Formats a reason's measured value, threshold, start time and, if known, end time. */
function factsOf({ code, measured, threshold, since, until, error }: StateReasonView): string {
  const shown = (value: number | string | null): string =>
    typeof value === 'number' ? count(value) : (value ?? '')
  const compare = (values: { now: string; needed: string }): string =>
    code === 'rules/program'
      ? messages.why.program(values.now)
      : (messages.why.measured[code] ?? messages.why.compared)(values)
  return [
    measured === null || code === 'rules/metered'
      ? ''
      : compare({ now: shown(measured), needed: shown(threshold) }),
    messages.why.since(since),
    until === null ? '' : messages.why[code.startsWith('admission/') ? 'excludedUntil' : 'until'](until),
    error === undefined ? '' : `(${error.message ?? error.code})`,
  ]
    .filter((text) => text !== '')
    .join(' ')
}

/** Maps each reason for not working to the control in the rule editor that changes the responsible rule. */
const RULES: Readonly<Record<string, string>> = {
  'safety/hot': 'temperature',
  'rules/hours': 'hours',
  'rules/user-active': 'awayAfter',
  'rules/touched': 'here',
  'rules/input-unknown': 'here',
  'rules/only-while-here': 'away',
  'rules/program': 'programs',
  'rules/battery-low': 'battery',
  'rules/traffic-cap': 'traffic',
  'rules/metered': 'metered',
  'rules/processor-busy': 'processor',
  'rules/network-busy': 'network',
  'rules/memory-full': 'memory',
}
const SCREENS = {
  'consent/none': 'join',
  'consent/expired': 'join',
  'work/reputation': 'join',
  'work/requester-isolated': 'consents',
  'consent/suspended': 'consents',
  'safety/log-held': 'audit',
  'work/none': 'join',
  'work/uncovered': 'join',
  'work/requester-away': 'join',
  'work/limited-relay': 'join',
} as const

/** The remedy for a reason, if it has one. */
function Help(props: { reason: StateReasonView; actions: ActionRunner; reload(): void }): JSX.Element | null {
  const { reason, actions, reload } = props
  const { code, source } = reason
  if (source === 'person') {
    const text = code === 'person/run-anyway' ? messages.why.helps.obey : messages.why.helps.resume
    return <ActionButton text={text} actions={actions} act={(agent) => agent.resumeWork().then(reload)} />
  }
  const screen = SCREENS[code as keyof typeof SCREENS]
  const rule = RULES[code]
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
    const name = code === undefined ? '' : (messages.reasons[code] ?? code)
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
