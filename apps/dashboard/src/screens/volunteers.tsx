import {
  VOLUNTEER_STATES,
  type VolunteerSort,
  type VolunteerState,
  type VolunteerTotalsView,
  type VolunteerView,
} from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useStatus } from '../agent/connection.ts'
import { usePolledQuery } from '../agent/polling.ts'
import { Caption, Fold, Headline, Loading } from '../components/basics.tsx'
import { ConnectionLimitAlert } from '../components/connection-limit.tsx'
import { Button, Choice, LinkButton, optionsOf } from '../components/controls.tsx'
import {
  bytes,
  computerName,
  count,
  duration,
  lookUp,
  messages,
  moment,
  roughSpan,
  shortId,
} from '../i18n/index.ts'
import { pairingMessages } from '../i18n/pairing.ts'
import { describeTransfer, formatTransferProgress } from '../i18n/status-text.ts'
import { BlockedPeersAlert } from '../network/paths.tsx'
import { AdmissionSetting } from '../volunteers/admission.tsx'
import { volunteerName, WaitingVolunteers } from '../volunteers/manage.tsx'
import { VolunteerWarnings } from '../volunteers/warnings.tsx'

const PAGE_SIZE = 25
/** A shorter list is read at a glance, and needs neither totals nor a search. */
const CROWD_SIZE = 10

interface Filter {
  readonly search: string
  readonly state: VolunteerState | null
  readonly sort: VolunteerSort
}

/** The totals of this researcher's volunteers, and a list that the agent searches, sorts and divides into pages. */
export function VolunteersScreen(): JSX.Element {
  const [filter, setFilter] = useState<Filter>({ search: '', state: null, sort: 'hours' })
  const [offset, setOffset] = useState(0)
  const query = { ...filter, state: filter.state ?? undefined, offset, limit: PAGE_SIZE }
  const { value, error } = usePolledQuery((agent) => agent.volunteers(query), JSON.stringify(query))
  const status = useStatus()
  if (value === undefined) return <Loading error={error} />
  const { totals, matches, volunteers } = value
  const text = messages.volunteers
  const change = (part: Partial<Filter>): void => {
    setFilter({ ...filter, ...part })
    setOffset(0)
  }
  const isCrowd = totals.volunteers >= CROWD_SIZE || filter.search !== '' || filter.state !== null
  // The computers that wait have a list of their own, which is complete unless there is a crowd.
  const listed = isCrowd ? volunteers : volunteers.filter(({ state }) => state !== 'waiting')
  if (totals.volunteers === 0) {
    return (
      <>
        <Headline say={text.nobody} because={text.nobodyBecause} />
        <div class="acts">
          <LinkButton text={messages.nav.invite} class="button" href="#invite" />
          <LinkButton text={pairingMessages.title} href="#pair" />
        </div>
        <AdmissionSetting />
      </>
    )
  }
  return (
    <>
      <Headline say={text.say(totals.volunteers)} />
      <VolunteerWarnings />
      <BlockedPeersAlert />
      <ConnectionLimitAlert connections={status.value?.connections} />
      <WaitingVolunteers />
      <div class="part">
        {isCrowd && <Totals totals={totals} />}
        {isCrowd && <Filters filter={filter} onChange={change} />}
        {volunteers.length === 0 && <p class="quiet">{text.noMatch}</p>}
        {listed.length > 0 && <Table volunteers={listed} />}
        {(offset > 0 || matches > PAGE_SIZE) && (
          <Pager offset={offset} total={matches} onChange={setOffset} />
        )}
      </div>
      <AdmissionSetting />
      <div class="acts">
        <LinkButton text={pairingMessages.title} href="#pair" />
      </div>
    </>
  )
}

function Totals({ totals }: { totals: VolunteerTotalsView }): JSX.Element {
  const text = messages.volunteers
  const row = ([name, note]: readonly string[], value: string): JSX.Element => (
    <li key={name}>
      <Caption text={name ?? ''} note={note} />
      <span class="number">{value}</span>
    </li>
  )
  const states = VOLUNTEER_STATES.flatMap((state) => {
    const number = totals.states[state] ?? 0
    return number > 0 ? [row(text.states[state], count(number))] : []
  })
  return (
    <Fold title={text.together} note={`${text.time[0]}: ${duration(totals.taskTimeMs)}`}>
      <ul class="tasks totals">
        {totals.cpus > 0 && row(text.cpus, text.busy({ busy: totals.busyCpus, all: totals.cpus }))}
        {row(text.time, duration(totals.taskTimeMs))}
        {states}
      </ul>
    </Fold>
  )
}

function Filters(props: { filter: Filter; onChange: (part: Partial<Filter>) => void }): JSX.Element {
  const { filter, onChange } = props
  const text = messages.volunteers
  const states: [VolunteerState | null, string][] = [
    [null, text.all],
    ...VOLUNTEER_STATES.map((state): [VolunteerState, string] => [state, text.states[state][0]]),
  ]
  return (
    <div class="choices search">
      <input
        type="text"
        aria-label={text.search}
        placeholder={text.search}
        maxLength={255}
        spellcheck={false}
        value={filter.search}
        onInput={(event) => onChange({ search: event.currentTarget.value })}
      />
      <Choice
        inline
        id="state"
        label={text.show}
        labelClass="unseen"
        value={filter.state}
        options={states}
        onChange={(state) => onChange({ state })}
      />
      <Choice
        inline
        id="sort"
        label={text.order}
        labelClass="unseen"
        value={filter.sort}
        options={optionsOf(text.sorts)}
        onChange={(sort) => onChange({ sort })}
      />
    </div>
  )
}

function Table({ volunteers }: { volunteers: readonly VolunteerView[] }): JSX.Element {
  const { columns } = messages.volunteers
  return (
    <table class="crowd">
      <thead>
        <tr>
          <th scope="col">{columns.node}</th>
          <th scope="col">{columns.state}</th>
          <th scope="col" class="number">
            {columns.cpus}
          </th>
          <th scope="col" class="number">
            {columns.time}
          </th>
          <th scope="col" class="number">
            {columns.seen}
          </th>
        </tr>
      </thead>
      <tbody>
        {volunteers.map((volunteer) => (
          <Row key={volunteer.node} volunteer={volunteer} />
        ))}
      </tbody>
    </table>
  )
}

/** A row describes the volunteer, and the API has the direction of this agent. */
const OPPOSITE = { upload: 'download', download: 'upload' } as const

function Row({ volunteer }: { volunteer: VolunteerView }): JSX.Element {
  const { columns, states, exclusions } = messages.volunteers
  const { node, state, cpus, taskTimeMs, lastSeen, transfers: [transfer] = [] } = volunteer
  const name = volunteerName(volunteer)
  const exclusion = lookUp(exclusions, volunteer.standing.status)
  return (
    <tr>
      <th scope="row">
        <a href={`#volunteer/${node}`}>{computerName(node, name)}</a>{' '}
        {name !== undefined && <code class="quiet">{shortId(node)}</code>}
      </th>
      <td data-state={state}>
        {states[state][0]}
        {exclusion !== undefined && <div class="quiet">{exclusion}</div>}
        {transfer && (
          <div class="quiet">
            {describeTransfer({ ...transfer, direction: OPPOSITE[transfer.direction] }, messages)}{' '}
            {formatTransferProgress(transfer, messages, { bytes, roughSpan })}
          </div>
        )}
      </td>
      <td class="number" data-label={columns.cpus}>
        {cpus > 0 ? count(cpus) : '–'}
      </td>
      <td class="number" data-label={columns.time}>
        {taskTimeMs > 0 ? duration(taskTimeMs) : '–'}
      </td>
      <td class="number" data-label={columns.seen}>
        {moment(lastSeen)}
      </td>
    </tr>
  )
}

function Pager(props: { offset: number; total: number; onChange: (offset: number) => void }): JSX.Element {
  const { offset, total, onChange } = props
  const text = messages.volunteers
  const end = Math.min(total, offset + PAGE_SIZE)
  return (
    <div class="acts pager">
      <span class="quiet">{offset < end && text.position({ first: offset + 1, last: end, all: total })}</span>
      {offset > 0 && <Button text={text.previous} onClick={() => onChange(offset - PAGE_SIZE)} />}
      {end < total && <Button text={text.next} onClick={() => onChange(offset + PAGE_SIZE)} />}
    </div>
  )
}
