import type { TrustChangeView } from '@askee/client'
import { errorCode } from '@askee/core'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { usePolledQuery } from '../agent/polling.ts'
import { Headline, ListRow, ListSection, Loading, Section } from '../components/basics.tsx'
import { VolunteerFacts } from '../facts/volunteer-facts.tsx'
import { count, lookUp, messages, moment } from '../i18n/index.ts'
import { ManageVolunteer, volunteerName } from '../volunteers/manage.tsx'

/** One volunteer: the researcher's decisions about it, its trust zone and the evidence for that. */
export function VolunteerScreen({ id }: { id: string }): JSX.Element {
  const { value, error } = useAgentQuery((agent) => agent.trustHistory(id), id)
  const listed = usePolledQuery((agent) => agent.volunteers({ search: id }), id)
  const volunteer = listed.value?.volunteers.find(({ node }) => node === id)
  const controls = volunteer && <ManageVolunteer volunteer={volunteer} reload={listed.reload} />
  if (errorCode(error) === 'trust/unknown-node') {
    // Trust is recorded for a site's nodes, so the site has no record however much it has worked.
    const site = volunteer?.siteNodes === undefined ? undefined : volunteerName(volunteer)
    return (
      <>
        <Headline say={site ?? messages.trust.unknown} because={<code>{id}</code>} />
        {controls}
      </>
    )
  }
  if (value === undefined) return <Loading error={error} />
  const { node, zone, until, seen, changes, heard, proven, audits } = value
  const text = messages.trust
  const isAdmitted = (volunteer?.admission ?? 'admitted') === 'admitted'
  const last = changes.at(-1)
  // A quarantine need not come from a wrong result.
  const otherCause =
    zone === 'quarantined' && last?.cause !== 'wrong-result'
      ? lookUp(text.causes, last?.cause ?? '')
      : undefined
  // The headline of a trusted computer already gives the cause.
  const cause = last && last.cause !== 'right-results' ? causeOf(last) : undefined
  const outlook = until === null ? cause : `${last ? details(last) : ''} ${text.until(until)}`
  return (
    <>
      <Headline
        say={isAdmitted ? (otherCause ?? text.say[zone]) : messages.admission.noWork}
        because={
          audits === undefined ? outlook : text.audits({ passed: audits.passed, required: audits.required })
        }
      />
      <VolunteerFacts record={value} volunteer={volunteer} />
      {controls}
      <ListSection title={text.noted} note={text.note}>
        {(['right', 'wrong', 'finished', 'late', 'absent', 'declined'] as const)
          .filter((what) => seen[what] > 0)
          .map((what) => (
            <ListRow key={what} name={text.seen[what]} value={count(seen[what])} />
          ))}
        {heard !== undefined && (
          <ListRow
            name={text.heard}
            value={text.results({ right: Math.round(heard.right), wrong: Math.round(heard.wrong) })}
          />
        )}
        {proven === true && <ListRow name={text.proof} value={text.signed} />}
      </ListSection>
      <ListSection title={text.history}>
        {[...changes].reverse().map((change) => (
          <ListRow
            key={`${change.at}${change.cause}${change.task}`}
            name={causeOf(change)}
            value={moment(change.at)}
          />
        ))}
      </ListSection>
      <Section title={text.id}>
        <code>{node}</code>
      </Section>
    </>
  )
}

function causeOf(change: TrustChangeView): string {
  const cause = change.isExpiry ? 'expired' : change.cause
  return `${lookUp(messages.trust.causes, cause) ?? cause} ${details(change)}`.trim()
}

/** Describes a volunteer's wrong result by naming the task and the nodes that returned a different result. */
function details({ task, purpose, against }: TrustChangeView): string {
  const text = messages.trust
  const index = Number(task?.split('/')[1])
  return [
    ...(task === null || purpose === null
      ? []
      : [text.input({ index: index + 1, purpose: messages.quoted(purpose) })]),
    ...(against === null ? [] : [text.against(against)]),
  ].join(' ')
}
