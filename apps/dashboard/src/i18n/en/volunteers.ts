import type { VolunteerSort, VolunteerState } from '@askee/client'
import { createFormatters } from '../formats.ts'

const { count, several } = createFormatters('en')

type Row = readonly [name: string, note: string]

export const volunteerListMessages = {
  say: (volunteers: number) =>
    `${several(volunteers, 'computer has', 'computers have')} offered to help you.`,
  nobody: 'Nobody has offered to help yet.',
  nobodyBecause: 'Volunteers appear here once a campaign runs.',
  together: 'Together',
  cpus: ['Processors with a task', 'Of those that connected volunteers offer.'] as Row,
  busy: (busy: number, all: number) => `${count(busy)} of ${count(all)}`,
  time: ['Time given', 'How long each processor had a task of yours, added up.'] as Row,
  now: 'What they do now',
  states: {
    working: ['Working', 'They have tasks of yours.'],
    'in-use': ['In use', 'Their owners are using them, so their tasks are frozen.'],
    paused: ['Paused', 'By their owners, or by their rules.'],
    'no-task': ['No task', 'They are ready, but you have no task for them.'],
    backoff: ['Waiting briefly', 'They lost a task, and get another within a minute.'],
    'consent-ending': ['Consent ends soon', 'It ends before a task could.'],
    'low-disk': ['Too little disk', 'Their consent allows less than a task needs.'],
    'low-reputation': ['Too little reputation', 'Your campaign asks for more.'],
    'no-claims': [
      'Software not confirmed',
      'Your campaign asks for a signed claim about sandbox and version.',
    ],
    excluded: ['Excluded', 'They gave a wrong result, or somebody else used their keys.'],
    'no-offer': ['No offer', 'Connected, but they have not offered to work on a running campaign.'],
    'consent-ended': ['Consent ended', 'It expired or was revoked.'],
    offline: ['Offline', 'Not connected to this computer.'],
  } as Record<VolunteerState, Row>,
  list: 'Each computer',
  search: 'Search by id',
  show: 'Show',
  all: 'All',
  order: 'Order',
  sorts: {
    hours: 'Most time first',
    cpus: 'Most processors first',
    seen: 'Last seen first',
    state: 'Working first',
  } satisfies Record<VolunteerSort, string>,
  columns: { node: 'Id', state: 'Now', cpus: 'Processors', time: 'Time given', seen: 'Last seen' },
  noMatch: 'No computer matches.',
  position: (first: number, last: number, all: number) =>
    `${count(first)} to ${count(last)} of ${count(all)}`,
  previous: 'Previous',
  next: 'Next',
}
