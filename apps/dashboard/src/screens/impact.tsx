import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { useAgentQuery, useStatus } from '../agent/connection.ts'
import { useActionRunner } from '../components/actions.tsx'
import { BarChart } from '../components/bar-chart.tsx'
import { ErrorAlert, Headline, ListRow, ListSection, Loading, Section } from '../components/basics.tsx'
import { bytes, day, energy, messages, span } from '../i18n/index.ts'
import { countCampaignsByDay } from '../project/activity.ts'
import { HelpedProject } from '../project/helped.tsx'

const DAYS = 14
/**
 * The assumed extra power draw of one busy core: about 5 W in an efficient laptop, 15 W in a fast desktop. Programs
 * generally cannot measure the real value.
 */
const WATTS = [5, 15] as const

/** What this computer did for others, and what the projects report back. */
export function ImpactScreen(): JSX.Element {
  const traffic = useStatus().value?.traffic
  const { value: projects, error, reload } = useAgentQuery((agent) => agent.projects())
  const history = useAgentQuery((agent) => agent.consentHistory())
  const act = useActionRunner()
  useEffect(() => void act.run((agent) => agent.refreshProjects().then(reload)), [])
  if (projects === undefined) return <Loading error={error} />
  const tasks = projects.reduce((sum, { totals }) => sum + totals.tasks, 0)
  const time = projects.reduce((sum, { totals }) => sum + totals.cpuTimeMs, 0)
  const hasWorked = tasks > 0 || time > 0
  const range = energy(time, WATTS)
  const text = messages.impact
  return (
    <>
      {hasWorked ? (
        // Earlier versions stored only the time.
        <Headline say={tasks > 0 ? text.say(tasks) : text.sayTime(span(time))} because={text.thanks} />
      ) : (
        <Headline say={text.nothing} because={text.nothingWhy} />
      )}
      <ErrorAlert error={act.error} />
      {projects.map((project) => (
        <HelpedProject key={project.node} project={project} actions={act} />
      ))}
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
