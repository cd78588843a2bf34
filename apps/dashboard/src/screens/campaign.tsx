import type { CampaignView } from '@askee/client'
import { fromBase64, fromUtf8 } from '@askee/core'
import type { JSX } from 'preact'
import { client, useLoaded } from '../agent/connection.ts'
import { ActionButton, useActions } from '../parts/actions.tsx'
import { ErrorAlert, Headline, Loading, Row, Section, saveFile } from '../parts/basics.tsx'
import { FailedTasks, failureOf } from '../parts/failed-tasks.tsx'
import { Invitation } from '../parts/invitation.tsx'
import { count, span } from '../words/format.ts'
import { words } from '../words/index.ts'

const REASON = 'ended in the window'

export function CampaignScreen({ id }: { id: string }): JSX.Element {
  const { value, error, reload } = useLoaded((agent) => agent.campaign(id), id)
  const invitations = useLoaded((agent) => agent.invitations())
  const act = useActions()
  if (value === undefined) return <Loading error={error} />
  const text = words.campaigns
  const accepted = countOf(value, 'accepted')
  const percent = Math.floor((100 * accepted) / value.tasks.length)
  // Only an invitation with the same purpose leads to consents that cover this campaign.
  const invitation = invitations.value?.find(({ purpose }) => purpose === value.purpose)
  return (
    <>
      <Headline
        say={text.done(words.quoted(value.purpose), percent)}
        because={because(value, accepted, Date.now())}
      />
      <div class="acts">
        {accepted > 0 && (
          <button
            type="button"
            class="button"
            onClick={() =>
              saveFile(`askee-${value.id.slice(0, 8)}.jsonl`, linesOf(value), 'application/jsonl')
            }
          >
            {text.save(accepted)}
          </button>
        )}
        {value.state === 'running' && (
          <ActionButton
            class="plain"
            actions={act}
            act={() => client().cancelCampaign(value.id, REASON).then(reload)}
          >
            {text.end}
          </ActionButton>
        )}
      </div>
      <ErrorAlert error={act.error} />
      <div class={invitation === undefined ? '' : 'pair'}>
        <div>
          <progress
            class="whole"
            max={value.tasks.length}
            value={accepted}
            aria-label={text.states.accepted}
          />
          <Tasks campaign={value} />
          <FailedTasks tasks={value.tasks} />
          <Volunteers campaign={value} />
        </div>
        {invitation !== undefined && <Invitation invitation={invitation} />}
      </div>
    </>
  )
}

function countOf(campaign: CampaignView, state: CampaignView['tasks'][number]['state']): number {
  return campaign.tasks.filter((task) => task.state === state).length
}

function because(campaign: CampaignView, accepted: number, now: number): string {
  const text = words.campaigns
  const failed = campaign.tasks.filter((task) => failureOf(task) !== undefined).length
  if (campaign.state === 'finished' && failed > 0) return text.failures.total(failed)
  if (campaign.state !== 'running') return text.over[campaign.state]
  const { ready, paused = 0, frozen = 0 } = campaign.volunteers
  if (ready === frozen) return paused + frozen > 0 ? text.waitsForPaused : text.waits
  const left = timeLeft(campaign, accepted, now)
  return left === undefined ? text.noPace : text.left(span(left))
}

/** Estimated from the rate since submission; undefined before the first result. */
export function timeLeft(
  campaign: Pick<CampaignView, 'submitted' | 'tasks'>,
  accepted: number,
  now: number,
): number | undefined {
  if (accepted === 0) return undefined
  return ((now - campaign.submitted) / accepted) * (campaign.tasks.length - accepted)
}

function Tasks({ campaign }: { campaign: CampaignView }): JSX.Element {
  const text = words.campaigns
  return (
    <ul class="rows">
      {(['accepted', 'running', 'pending', 'undecidable'] as const).map((state) => (
        <Row key={state} name={text.states[state]} note={noteOf(campaign, state)}>
          {count(countOf(campaign, state))}
        </Row>
      ))}
      <Row name={<b>{text.all}</b>}>
        <b>{count(campaign.tasks.length)}</b>
      </Row>
    </ul>
  )
}

function noteOf(
  { tasks, assurance }: CampaignView,
  state: CampaignView['tasks'][number]['state'],
): string | undefined {
  const { notes } = words.campaigns
  if (state === 'undecidable') {
    return tasks.some((task) => task.state === state && task.failure) ? notes.failed : notes.undecidable
  }
  if (state === 'accepted') {
    return { strict: notes.accepted, adaptive: notes.trusted, checked: notes.checked }[assurance]
  }
  const provisional = tasks.filter((task) => task.provisional).length
  return state === 'running' && provisional > 0 ? notes.provisional(provisional) : undefined
}

function Volunteers({ campaign }: { campaign: CampaignView }): JSX.Element {
  const { paused = 0, frozen = 0, limited = 0, gone, ...others } = campaign.volunteers
  // The agent counts paused volunteers among those that are gone.
  const volunteers = { ...others, paused, frozen, limited, gone: gone - paused }
  const text = words.campaigns
  const reasons = [
    'frozen',
    'limited',
    'paused',
    'gone',
    'accused',
    'ending',
    'cramped',
    'disreputable',
    'unattested',
  ] as const
  return (
    <Section title={text.volunteers}>
      <ul class="rows">
        <Row name={text.ready}>{count(volunteers.ready)}</Row>
        {reasons
          .filter((reason) => volunteers[reason] > 0)
          .map((reason) => (
            <Row key={reason} name={text[reason]}>
              {count(volunteers[reason])}
            </Row>
          ))}
      </ul>
    </Section>
  )
}

/** One line of JSON for each result: its text, or base64 for binary output. A task that trapped also has `trap`. */
export function linesOf(campaign: Pick<CampaignView, 'tasks'>): string {
  return campaign.tasks
    .flatMap(({ index, result }) =>
      result === null ? [] : [{ task: index, ...contentOf(result.output), trap: result.trap ?? undefined }],
    )
    .map((line) => `${JSON.stringify(line)}\n`)
    .join('')
}

function contentOf(output: string): { text: string } | { base64: string } {
  try {
    return { text: fromUtf8(fromBase64(output)) }
  } catch {
    return { base64: output }
  }
}
