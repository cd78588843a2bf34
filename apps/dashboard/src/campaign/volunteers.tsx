import type { CompactCampaignView } from '@askee/client'
import type { JSX } from 'preact'
import { Caption, ListSection } from '../components/basics.tsx'
import { count, messages } from '../i18n/index.ts'
import { requiredVolunteerCount } from './work.ts'

const REASONS = [
  'frozen',
  'limited',
  'paused',
  'gone',
  'unconsented',
  'accused',
  'ending',
  'cramped',
  'disreputable',
  'unattested',
] as const

/** How many volunteers can work for a running campaign, and why the others are idle. */
export function VolunteerSummary(props: { campaign: CompactCampaignView; waiting: number }): JSX.Element {
  const { campaign, waiting } = props
  const { paused = 0, frozen = 0, limited = 0, unconsented = 0, gone, ...others } = campaign.volunteers
  // The agent counts paused volunteers and those without consent among those that are gone.
  const volunteers = { ...others, paused, frozen, limited, unconsented, gone: gone - paused - unconsented }
  const text = messages.campaigns
  const reasons = REASONS.filter((reason) => volunteers[reason] > 0)
  const needed = requiredVolunteerCount(campaign)
  const isSurplus =
    volunteers.ready > needed && campaign.tasks.statuses.every(({ state }) => state !== 'pending')
  let note: string | undefined
  if (volunteers.ready < needed && waiting === 0 && campaign.transfers === undefined)
    note = reasons.length + volunteers.ready > 0 ? text.idle.few(needed) : text.idle.none
  else if (isSurplus) note = text.idle.handedOut
  const rows = [
    { name: text.ready, note, number: volunteers.ready },
    ...reasons.map((reason) => ({ name: text[reason], note: text.idle[reason], number: volunteers[reason] })),
  ]
  return (
    <ListSection title={text.volunteers} class="tasks volunteers">
      {rows.map(({ name, note, number }) => (
        <li key={name}>
          <Caption text={name} note={note} />
          <span class="number">{count(number)}</span>
        </li>
      ))}
    </ListSection>
  )
}
