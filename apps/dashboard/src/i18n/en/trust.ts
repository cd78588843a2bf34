import { createFormatters } from '../formats.ts'

const { count, moment, several } = createFormatters('en')

export const trustMessages = {
  title: 'Who computed for you',
  note: 'Based on your own campaigns. Reports from others count a little.',
  results: (right: number, wrong: number) => `${count(right)} right, ${count(wrong)} wrong`,
  zones: {
    trusted: 'trusted',
    monitored: 'on trial',
    quarantined: 'gets no work',
    isolated: 'gets no work',
  },
  say: {
    trusted: 'This computer has given you right results for a long time.',
    monitored: 'This computer gets work from you, and is on trial.',
    quarantined: 'This computer gave a wrong result.',
    isolated: 'This computer contradicted itself.',
  },
  until: (at: number) => `It gets no new work from you until ${moment(at)}. Then it is on trial again.`,
  audits: (passed: number, required: number) =>
    `It gets work again after ${count(required)} audits, and has passed ${count(passed)}.`,
  unknown: 'This computer has not finished a task for you yet.',
  more: (others: number) => `and ${count(others)} more`,
  noted: 'What you know about it',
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
    'right-results': 'It became trusted after giving right results for a long time.',
    time: 'It went back on trial because its results were too old to count.',
    'wrong-result': 'It gave a wrong result.',
    'broken-commitment': 'It signed two things that contradict each other.',
    'unlike-itself': 'Somebody else used its keys, or it had lost its files.',
    accepted: 'You confirmed its identity. It gets work again.',
    pardoned: 'The computer that contradicted this one gave wrong results. This one gets work again.',
    notice: 'A project that you follow excluded this computer.',
    'notice-ended': 'The notice about it no longer applies.',
    'audits-passed': 'It passed your audits, and gets work again.',
    behavior: 'Its messages were unusual for a long time.',
    telemetry: 'Its telemetry was unusual for a long time.',
  } as Record<string, string>,
  against: (others: number) =>
    others === 0
      ? 'Your computer ran the task and got another result.'
      : `${several(others, 'other', 'others')} agreed on another result.`,
  input: (index: number, purpose: string) => `Input ${count(index)} of ${purpose}.`,
}
