import type { NodeStatusView, RulesView } from '@askee/client'
import {
  CPU_PERCENT_BY_PROFILE,
  type CpuUsageProfile,
  DEFAULT_RULES,
  profileForPercent,
  type Rules,
  rulesSchema,
  totalMinutes,
  UNATTENDED_RULES,
} from '@askee/idle/governor/rules'
import { type ComponentChildren, Fragment, type JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { getControlClient, useAgentQuery, useStatus } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, Icon, ListRow, ListSection, Loading, Section } from '../components/basics.tsx'
import { Button, Choice, optionsOf } from '../components/controls.tsx'
import { StayAwakeRow } from '../components/stay-awake.tsx'
import { WeekScheduleGrid } from '../components/week.tsx'
import { bytes, count, hours, megabytes, messages, requesterName } from '../i18n/index.ts'

/** Debounce time before changed rules are previewed. */
const DEBOUNCE_MS = 150

type Limit = keyof typeof messages.rules.limits
type Change = (next: Partial<Rules>) => void

/** The values offered for each limit, in addition to its current one. Null means no limit. */
const CHOICES: Readonly<Record<Limit, readonly (number | null)[]>> = {
  awayAfter: [1, 5, 10, 15, 30, 60],
  here: [0, 10, 25, 50, 100],
  processor: [10, 20, 40, 60, null],
  processorFor: [1, 5, 10, 30],
  network: [0.5, 1, 5, 20, null],
  networkFor: [1, 5, 10, 30],
  memory: [60, 70, 80, 90, null],
  battery: [100, 80, 50, 30, null],
  temperature: [60, 70, 80, 90, null],
}

/** Monthly traffic caps in GB. */
const TRAFFIC_CAPS = [1, 5, 10, 20, 50, 100, 500, null]

/** The rules that have a row. A quiet time, such as `processorFor`, belongs to its threshold. */
type ListedRule = Exclude<keyof Rules, 'hours' | 'away' | `${string}For`>

/** All but the three rules that are always shown. They are folded away while they have their defaults. */
const OTHER_RULES = Object.keys(rulesSchema.shape).filter(
  (name) => !/^(hours|away|awayAfter|.*For)$/.test(name),
) as ListedRule[]

function isCustomized(name: ListedRule, { rules, origin }: RulesView): boolean {
  const read = (from: Readonly<Record<string, unknown>>): string =>
    String([from[name] || '', from[`${name}For`]])
  // Until the user sets rules, an unattended computer has defaults of its own.
  const defaults = origin === 'default' ? [DEFAULT_RULES, UNATTENDED_RULES] : [DEFAULT_RULES]
  return defaults.every((one) => read(one) !== read(rules))
}

/** The rule editor. @param id the rule to focus */
export function RulesScreen({ id }: { id: string }): JSX.Element {
  const { value, error, reload } = useAgentQuery((agent) => agent.rules())
  if (value === undefined) return <Loading error={error} />
  return <RulesForm saved={value} reload={reload} first={id} />
}

/** Keeps the draft while the user visits another screen. */
let unsaved: Rules | undefined

function RulesForm(props: { saved: RulesView; reload: () => void; first: string }): JSX.Element {
  const { saved, reload, first } = props
  const [draft, setDraft] = useState(unsaved)
  const [hadDraft] = useState(unsaved !== undefined)
  const [isSaved, setSaved] = useState(false)
  const act = useActionRunner()
  const status = useStatus().value
  const rules = draft ?? saved.rules
  const isChanged = serialize(rules) !== serialize(saved.rules)
  const tried = usePreview(isChanged ? rules : undefined)
  const { lastWeek, contradictions, origin, unmeasured } = tried.view ?? saved
  const text = messages.rules
  useEffect(() => {
    if (!isChanged) setDraft(undefined)
  }, [isChanged])
  useEffect(() => {
    unsaved = draft
  }, [draft])
  useEffect(() => document.getElementById(`rule-${first}`)?.focus(), [first])
  // Keep the focused control from being hidden behind the buttons.
  useEffect(
    () => document.activeElement?.scrollIntoView({ block: 'nearest' }),
    [isChanged, contradictions.length],
  )

  const change: Change = (next) => {
    setSaved(false)
    setDraft({ ...rules, ...next })
  }
  const form = { rules, change, unmeasured, status }
  // The saved rules decide, so that no control moves while it is edited.
  const customized = OTHER_RULES.filter((name) => isCustomized(name, saved))
  const folded = OTHER_RULES.filter((name) => !customized.includes(name))
  const save = async (): Promise<void> => {
    // Reload even after an error: the rules may apply although they could not be stored.
    await getControlClient().setRules({ rules }).finally(reload)
    setSaved(true)
  }
  const because = [
    ...(origin === 'default' && !isChanged ? [text.byDefault] : []),
    lastWeek.recorded === 0
      ? text.notRecorded
      : text.lastWeek({ ran: hours(lastWeek.recorded), allowed: hours(lastWeek.allowed) }),
  ].join(' ')
  return (
    <>
      <Headline say={text.say(roundHours(totalMinutes(rules.hours) / 60))} because={because} />
      <section class="part">
        <div class="head">
          <h2 id="hours-name">{text.hours}</h2>
          <span class="quiet small">{text.hoursNote}</span>
        </div>
        <WeekScheduleGrid
          labelledBy="hours-name"
          hours={rules.hours}
          onChange={(hours) => change({ hours: [...hours] })}
        />
      </section>
      <ProfilePicker away={rules.away} change={change} />
      <Section title={text.waits}>
        <RuleRows names={['awayAfter', ...customized]} {...form} />
      </Section>
      <details class="part" id="more-rules" open={hadDraft || folded.some((name) => name === first)}>
        <summary>{text.more}</summary>
        <RuleRows names={folded} {...form} />
        <PerConsent />
      </details>
      {(isChanged || isSaved || contradictions.length > 0 || act.error !== undefined) && (
        <div class="impartial answer">
          {contradictions.map((code) => (
            <div key={code} class="clash" role="status">
              <Icon name="problem" size={22} />
              <p>{text.contradictions[code] ?? messages.why.unknown(code)}</p>
            </div>
          ))}
          <ErrorAlert error={act.error ?? tried.error} />
          {isChanged && (
            <>
              <ActionButton text={text.save} class="button" actions={act} act={save} />
              <Button text={text.discard} onClick={() => void act.run(async () => setDraft(undefined))} />
            </>
          )}
          {isSaved && !isChanged && <p role="status">{text.saved}</p>}
        </div>
      )}
    </>
  )
}

/** Serializes rules for comparison, whatever the order in which the optional ones were set. */
function serialize({ stayAwake = false, traffic, ...others }: Rules): string {
  return JSON.stringify([others, stayAwake, traffic])
}

/** Fetches the agent's preview of unsaved rules. The previous preview stays visible while the next one loads. */
function usePreview(rules: Rules | undefined): { view?: RulesView; error?: unknown } {
  const [answer, setAnswer] = useState<{ view?: RulesView; error?: unknown }>({})
  const key = JSON.stringify(rules)
  useEffect(() => {
    if (key === undefined) return setAnswer({})
    let isNewest = true
    const timer = setTimeout(() => {
      getControlClient()
        .testRules({ rules: JSON.parse(key) })
        .then(
          (view) => isNewest && setAnswer({ view }),
          (error: unknown) => isNewest && setAnswer({ error }),
        )
    }, DEBOUNCE_MS)
    return () => {
      isNewest = false
      clearTimeout(timer)
    }
  }, [key])
  return answer
}

function ProfilePicker({ away, change }: { away: number; change: Change }): JSX.Element {
  const text = messages.rules
  const chosen = profileForPercent(away) ?? 'own'
  const profiles = Object.keys(CPU_PERCENT_BY_PROFILE) as (CpuUsageProfile | 'own')[]
  if (chosen === 'own') profiles.push(chosen)
  return (
    <fieldset class="part">
      <legend class="head">
        <h2>{text.hard}</h2>
      </legend>
      <ul class="rows">
        {profiles.map((profile) => {
          const [name, note] = text.profiles[profile]
          return (
            <li key={profile}>
              <label>
                <input
                  type="radio"
                  name="profile"
                  id={profile === chosen ? 'rule-away' : undefined}
                  checked={profile === chosen}
                  onChange={() =>
                    change({ away: profile === 'own' ? away : CPU_PERCENT_BY_PROFILE[profile] })
                  }
                />
                <span class="name">{name}</span>
                <span class="quiet">{profile === 'own' ? `${count(away)} %` : note}</span>
              </label>
            </li>
          )
        })}
      </ul>
    </fieldset>
  )
}

interface FormProps {
  rules: Rules
  change: Change
  unmeasured: readonly string[]
  status: NodeStatusView | undefined
}

/** The controls for the named rules. */
function RuleRows(props: FormProps & { names: readonly ListedRule[] }): JSX.Element {
  const { names, rules, change, unmeasured } = props
  const text = messages.rules
  const labelOf = (rule: string, label: string): string =>
    unmeasured.includes(rule) ? text.unmeasured(label) : label
  const limits = (...limits: Limit[]): JSX.Element[] =>
    limits.map((limit) => (
      <LimitRow
        key={limit}
        limit={limit}
        label={labelOf(limit, text.limits[limit])}
        rules={rules}
        change={change}
      />
    ))
  const rows: Record<ListedRule, ComponentChildren> = {
    awayAfter: limits('awayAfter'),
    here: limits('here'),
    processor: limits('processor', 'processorFor'),
    network: limits('network', 'networkFor'),
    memory: limits('memory'),
    battery: limits('battery'),
    temperature: limits('temperature'),
    metered: (
      <Choice
        id="rule-metered"
        label={labelOf('metered', text.metered)}
        value={rules.metered}
        options={optionsOf(text.meteredChoices)}
        onChange={(metered) => change({ metered })}
      />
    ),
    // Its text field follows the list.
    programs: null,
    stayAwake: <StayAwakeRows {...props} />,
    traffic: <TrafficRows {...props} />,
  }
  return (
    <>
      <ul class="rows">
        {names.map((name) => (
          <Fragment key={name}>{rows[name]}</Fragment>
        ))}
      </ul>
      {names.includes('programs') && <Programs programs={rules.programs} change={change} />}
    </>
  )
}

function StayAwakeRows({ rules, change, status }: FormProps): JSX.Element {
  const isUnavailable = status?.stayAwake === 'unavailable'
  return (
    <>
      <StayAwakeRow
        checked={rules.stayAwake === true}
        onChange={(isOn) => change({ stayAwake: isOn || undefined })}
      />
      {isUnavailable && <li class="error">{messages.rules.cannotStayAwake}</li>}
    </>
  )
}

function TrafficRows({ rules, change, status }: FormProps): JSX.Element {
  const text = messages.rules
  const traffic = status?.traffic
  const cap = rules.traffic ?? null
  const caps = TRAFFIC_CAPS.includes(cap) ? TRAFFIC_CAPS : [cap, ...TRAFFIC_CAPS]
  return (
    <>
      <Choice
        id="rule-traffic"
        label={text.traffic}
        value={cap}
        options={caps.map((one) => [one, one === null ? text.off : bytes(one * 1e9)] as const)}
        onChange={(next) => change({ traffic: next ?? undefined })}
      />
      {traffic !== undefined && <ListRow name={text.trafficSoFar} value={bytes(traffic.monthBytes)} />}
    </>
  )
}

function LimitRow(props: { limit: Limit; label: string; rules: Rules; change: Change }): JSX.Element | null {
  const { limit, label, rules, change } = props
  const value = rules[limit]
  // The quiet time is irrelevant when its threshold is off.
  if (limit === 'processorFor' && rules.processor === null) return null
  if (limit === 'networkFor' && rules.network === null) return null
  const choices = CHOICES[limit]
  const all = choices.includes(value) ? choices : [value, ...choices]
  return (
    <Choice
      id={`rule-${limit}`}
      label={label}
      value={value}
      options={all.map((one) => [one, valueText(limit, one)] as const)}
      onChange={(next) => change({ [limit]: next })}
    />
  )
}

function valueText(limit: Limit, value: number | null): string {
  if (value === null) return messages.rules.off
  if (limit === 'here') return value === 0 ? messages.rules.nothing : messages.rules.share(value)
  if (limit === 'awayAfter' || limit === 'processorFor' || limit === 'networkFor') {
    return messages.rules.minutes(value)
  }
  return `${count(value)} ${limit === 'temperature' ? '°C' : limit === 'network' ? 'Mbit/s' : '%'}`
}

/** The field for the names of programs that block work. It keeps the text as typed, so that a trailing comma stays. */
function Programs({ programs, change }: { programs: readonly string[]; change: Change }): JSX.Element {
  const [typed, setTyped] = useState('')
  const isTyped = String(namesIn(typed)) === String(programs)
  return (
    <div class="fields">
      <label for="rule-programs">
        {messages.rules.programs} <span class="quiet">{messages.rules.programsNote}</span>
      </label>
      <input
        type="text"
        id="rule-programs"
        autocomplete="off"
        spellcheck={false}
        value={isTyped ? typed : programs.join(', ')}
        onInput={({ currentTarget: { value } }) => {
          setTyped(value)
          change({ programs: namesIn(value) })
        }}
      />
    </div>
  )
}

function namesIn(typed: string): string[] {
  return typed
    .split(/[,;]/)
    .map((name) => name.replace(/["“”„]/g, '').trim())
    .map((name) => name.replace(/^['‘’`](.*)['‘’`]$/, '$1').trim())
    .filter((name) => name !== '')
}

/** Shows the limits of each live consent. These limits apply even if the user's rules allow more. */
function PerConsent(): JSX.Element | null {
  const consents = useAgentQuery((agent) => agent.consents())
  const live = consents.value?.filter((consent) => consent.live) ?? []
  if (live.length === 0) return null
  return (
    <ListSection title={messages.rules.perConsent} class="tasks">
      {live.map(({ id, name, limits }) => (
        <li key={id}>
          <a href={`#consent/${id}`}>{requesterName(name)}</a>
          <span class="number">
            {count(limits.cpuPercentMax)} % · {megabytes(limits.ramMbMax)} · {count(limits.bandwidthMbpsMax)}{' '}
            Mbit/s
          </span>
        </li>
      ))}
    </ListSection>
  )
}

/** Rounds up to a tenth below ten hours, so that a few minutes never read as "never". */
function roundHours(value: number): number {
  return value < 10 ? Math.ceil(value * 10) / 10 : Math.round(value)
}
