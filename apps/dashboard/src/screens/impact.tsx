import type { JSX } from 'preact'
import { useAgentQuery, useStatus } from '../agent/connection.ts'
import { BarChart } from '../components/bar-chart.tsx'
import { Caption, Headline, ListRow, ListSection, Loading, Section } from '../components/basics.tsx'
import { bytes, day, duration, energy, messages, work } from '../i18n/index.ts'
import { countCampaignsByDay } from '../impact.ts'

const DAYS = 14
/**
 * The assumed extra power draw of one busy core: about 5 W in an efficient laptop, 15 W in a fast desktop. Programs
 * generally cannot measure the real value.
 */
const WATTS = [5, 15] as const

/** What this computer did for others. */
export function ImpactScreen(): JSX.Element {
  const status = useStatus()
  const consents = useAgentQuery((agent) => agent.consents())
  const history = useAgentQuery((agent) => agent.consentHistory())
  if (status.value === undefined) return <Loading error={status.error} />
  const { completed, credit, worked = {} } = status.value.worker
  const { traffic } = status.value
  const nameOf = (requester: string): string => {
    const own = consents.value?.filter((consent) => consent.requester === requester) ?? []
    const name = (own.find(({ live }) => live) ?? own[0])?.name ?? null
    return name === null ? `${requester.slice(0, 12)}…` : messages.quoted(name)
  }
  const requesters = [...new Set([...Object.keys(worked), ...Object.keys(credit)])].sort(
    (a, b) => (worked[b] ?? 0) - (worked[a] ?? 0),
  )
  const all = Object.values(worked).reduce((sum, time) => sum + time, 0)
  // Without the warden, CPU time has a resolution of 10 ms, so short tasks may show none.
  const hasWorked = all > 0 || completed > 0 || requesters.length > 0
  const range = energy(all, WATTS)
  const text = messages.impact
  return (
    <>
      <Headline
        say={hasWorked ? text.say(duration(all)) : text.nothing}
        because={hasWorked ? text.because(completed) : text.nothingWhy}
      />
      <Section title={text.forWhom} note={text.unit}>
        {requesters.length === 0 && <p class="quiet">{text.none}</p>}
        <ul class="tasks">
          {requesters.map((requester) => (
            <li key={requester}>
              <Caption text={nameOf(requester)} note={text.confirmed(work(credit[requester] ?? '0'))} />
              <span class="number">{duration(worked[requester] ?? 0)}</span>
            </li>
          ))}
        </ul>
      </Section>
      {hasWorked && (
        <Section title={text.energy}>
          <p>
            {range === undefined ? text.little : text.range({ least: range[0], most: range[1] })}{' '}
            <span class="quiet">{text.assumed({ least: WATTS[0], most: WATTS[1] })}</span>
          </p>
        </Section>
      )}
      {traffic !== undefined && (
        <ListSection title={text.traffic}>
          <ListRow
            name={text.thisMonth}
            value={
              traffic.capBytes === null
                ? bytes(traffic.monthBytes)
                : text.ofCap({ used: bytes(traffic.monthBytes), cap: bytes(traffic.capBytes) })
            }
          />
          <ListRow name={text.lastMonth} value={bytes(traffic.previousMonthBytes)} />
          <ListRow name={text.inAll} value={bytes(traffic.totalBytes)} />
        </ListSection>
      )}
      {history.value?.some(({ act }) => act === 'used') && (
        <Section title={text.activity} note={text.activityNote}>
          <BarChart
            bars={countCampaignsByDay(history.value, Date.now(), DAYS).map(({ at, campaigns }) => ({
              name: day(at),
              value: campaigns,
            }))}
          />
        </Section>
      )}
    </>
  )
}
