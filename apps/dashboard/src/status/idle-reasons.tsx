import type { ForecastView, StateReasonView, WorkStateView } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionButton, type ActionRunner } from '../components/actions.tsx'
import { Caption, ListSection, Section } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { type ChartInterval, DayChart } from '../components/day-chart.tsx'
import { count, duration, messages } from '../i18n/index.ts'
import { describeStanding } from '../i18n/status-text.ts'
import { canDemonstrate, DEMONSTRATION } from './demonstration.ts'

/**
 * Lists why the computer is or is not working, with a remedy for each reason, and shows when work is expected next.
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
      <ListSection title={messages.why.reasons} class="tasks">
        {work.reasons.map((reason) => (
          <li key={`${reason.code}${reason.project}`}>
            <Caption text={describeStanding({ ...reason, until: null }, messages)} note={factsOf(reason)} />
            <Help reason={reason} actions={actions} reload={reload} />
          </li>
        ))}
      </ListSection>
      {start !== null && <p>{messages.why.probably(start)}</p>}
      {canDemonstrate(work) && (
        <div class="acts">
          <ActionButton
            text={messages.prompt.workNow}
            actions={actions}
            act={(agent) => agent.runAnyway(DEMONSTRATION).then(reload)}
          />
        </div>
      )}
      {forecast !== undefined && work.state !== 'unused' && <Next forecast={forecast} />}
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
