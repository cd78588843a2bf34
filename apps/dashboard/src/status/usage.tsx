import type { NodeStatusView } from '@askee/client'
import { HOUR } from '@askee/core/units'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { ListRow, ListSection, Section } from '../components/basics.tsx'
import { Timeline } from '../components/timeline.tsx'
import { impactMessages } from '../i18n/impact.ts'
import { bytes, energy, messages } from '../i18n/index.ts'

/**
 * The assumed extra power draw of one busy core: about 5 W in an efficient laptop, 15 W in a fast desktop. Programs
 * generally cannot measure the real value.
 */
const WATTS = [5, 15] as const
/** With a shorter record, the chart of a day looks empty. */
const MIN_CHART_MS = HOUR

/** What this computer has finished for others, and what that took. */
export function Usage({ traffic }: { traffic: NodeStatusView['traffic'] | undefined }): JSX.Element {
  const projects = useAgentQuery((agent) => agent.projects()).value ?? []
  const quarters = useAgentQuery((agent) => agent.activity()).value?.quarters ?? []
  const tasks = projects.reduce((sum, { totals }) => sum + totals.tasks, 0)
  const time = projects.reduce((sum, { totals }) => sum + totals.cpuTimeMs, 0)
  const recorded = quarters.reduce((sum, { worked, paused, waited }) => sum + worked + paused + waited, 0)
  const range = energy(time, WATTS)
  const text = impactMessages
  return (
    <>
      {tasks > 0 && <p>{`${text.say(tasks)} ${text.thanks}`}</p>}
      {recorded >= MIN_CHART_MS && (
        <Section title={messages.timeline.title}>
          <Timeline quarters={quarters} />
        </Section>
      )}
      <Section title={text.energy}>
        <p>
          {range === undefined ? text.little : text.range({ least: range[0], most: range[1] })}{' '}
          <span class="quiet">{text.assumed({ least: WATTS[0], most: WATTS[1] })}</span>
        </p>
      </Section>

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
          {traffic.previousMonthBytes > 0 && (
            <ListRow name={text.lastMonth} value={bytes(traffic.previousMonthBytes)} />
          )}
          {traffic.totalBytes > traffic.monthBytes && (
            <ListRow name={text.inAll} value={bytes(traffic.totalBytes)} />
          )}
        </ListSection>
      )}
    </>
  )
}
