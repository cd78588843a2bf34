import { formatsIn } from '../formats.ts'

const { count, moment, several } = formatsIn('en')

export const trust = {
  title: 'Who computed for you',
  note: 'What your own campaigns saw. What others say counts a little.',
  results: (right: number, wrong: number) => `${count(right)} right, ${count(wrong)} wrong`,
  zones: {
    trusted: 'trusted',
    monitored: 'on trial',
    quarantined: 'gets no work',
    isolated: 'gets no work',
  },
  say: {
    trusted: 'This computer has given you right results for long.',
    monitored: 'This computer gets work from you, and is on trial.',
    quarantined: 'This computer gave a wrong result.',
    isolated: 'This computer contradicted itself.',
  },
  until: (at: number) => `It gets no new work from you until ${moment(at)}. Then it is on trial again.`,
  noted: 'What you know of it',
  seen: {
    right: 'Right results',
    wrong: 'Wrong results',
    finished: 'Tasks finished',
    late: 'Too late',
    absent: 'Was away',
    declined: 'Had no time',
  },
  heard: 'Others saw',
  proof: 'A proof',
  signed: 'two documents with its signature',
  history: 'What happened',
  id: 'Its id',
  causes: {
    'first-seen': 'It computed for you for the first time.',
    'right-results': 'Its results had been right for long: from then on it was trusted.',
    time: 'What you had seen was too long ago to count: it was on trial again.',
    'wrong-result': 'It gave a wrong result.',
    'broken-commitment': 'It signed two things that contradict each other.',
    'unlike-itself': 'Somebody else spoke with its keys, or it had lost its files.',
    accepted: 'You said that it is itself. It gets work again.',
    pardoned: 'The computer that contradicted this one gave wrong results. This one gets work again.',
  } as Record<string, string>,
  against: (others: number) => `${several(others, 'other', 'others')} agreed on another result.`,
  input: (index: number, purpose: string) => `Input ${count(index)} of ${purpose}.`,
}
