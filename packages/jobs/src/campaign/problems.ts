/** What a researcher reads about a volunteer that refuses or fails tasks (GOV-10). A volunteer sends only an error code. */
import { classifyProblem, type Phrase, type ProblemCause } from '@askee/client'
import { escapeTerminalText } from '@askee/core/text'
import { option, phrase } from '../phrase.ts'

export const ASK_OWNER = 'Its owner sees the cause with: askee why'
/** The limit is the invitation's, or a lower one that the volunteer chose. */
const raise = (limit: string): string =>
  `ask its owner to allow more, or send an invitation with a higher ${limit}.`

/** Each text continues "2 machines". */
const WORDING: Readonly<Record<ProblemCause, readonly [text: string, advice: string | Phrase]>> = {
  'disk-full': ['with too little free disk space', 'Ask its owner to free some, or make the inputs smaller.'],
  'storage-limit': [
    'without storage space for a task',
    'Ask its owner to raise the --storage-gb of Askee, or to free disk space if the disk is full.',
  ],
  'disk-error': ['unable to read or write its disk', 'Ask its owner to check the disk.'],
  'consent-storage': [
    'with a consent that allows too little disk space',
    `Make the inputs smaller, ${raise('--storage-gb')}`,
  ],
  'consent-time': [
    'with a consent that allows too little time for a task',
    `Make the tasks shorter, ${raise('--task-hours')}`,
  ],
  'consent-memory': ['allowing too little memory for a task', `Make the tasks smaller, ${raise('--ram-mb')}`],
  consent: ['with a consent that does not cover the job', 'Send an invitation that covers it.'],
  sandbox: [
    'with a sandbox that does not start',
    'Your program is not at fault. Ask the volunteer to restart Askee, and to run: askee doctor',
  ],
  crash: [
    "on which a task's process crashed or was killed",
    'The volunteer sees how with askee why. If that happens on several computers, try the program with askee run --local.',
  ],
  time: ['on which a task ran out of time', phrase`Allow more with ${option('time')}.`],
  memory: ['on which a task ran out of memory', phrase`Allow more with ${option('memory-mb')}.`],
  program: [
    'unable to load the program',
    'Check the program with askee wasm check; the volunteers may need a newer version of Askee.',
  ],
  'machine-memory': [
    'with less memory than a task needs',
    phrase`Lower ${option('memory-mb')}, or invite a larger computer.`,
  ],
  browser: ['in a browser that cannot compute a task', 'The task needs a volunteer who has installed Askee.'],
  proofs: ['unable to prove answers', 'See: askee help researchers/checkers#proofs'],
  outdated: ['with an Askee that is too old for the job', 'Ask its owner to update Askee.'],
  'project-outdated': ["with an Askee that is too new for this computer's", 'Update with: askee update'],
  clock: ["with a clock that differs from this computer's", 'Check the date and time on both.'],
  'identity-revoked': [
    "stopped by a revoked identity, its own or this computer's",
    'The computer whose identity was revoked needs a new one. See: askee help operators/keys',
  ],
  'key-exchange': [
    'unable to agree on encryption keys with this computer',
    'Askee tries again. If that lasts, check the date and time on both.',
  ],
  'key-store': ['stopped by a key that cannot be used', ASK_OWNER],
  rejected: ['turned away by this job', 'The job has enough computers, or does not trust this one.'],
  network: ["unable to transfer a task's data", 'If that lasts, check the connection with askee status.'],
  unknown: ['with an error', 'The volunteer sees its message with: askee why'],
}

export function describeProblem(code: string): readonly [text: string, advice: string | Phrase] {
  const cause = classifyProblem(code)
  const [text, advice] = WORDING[cause]
  return [cause === 'unknown' ? `with the error ${escapeTerminalText(code)}` : text, advice]
}
