import type { ProblemCause } from '@askee/client'

const NOTHING_TO_DO = 'The project knows that; you need not do anything.'
const ALLOW_MORE =
  'To allow more, open the invitation again without a lower limit, or ask for one with higher limits: askee join LINK'

/** Why this computer refuses or fails tasks, and the remedy (GOV-10). */
const PROBLEMS: Readonly<Record<ProblemCause, string>> = {
  'disk-full': 'Its disk has too little free space for a task. Free some; the work then continues.',
  'storage-limit':
    'A task does not fit within the storage limit of Askee. Restart it with a larger --storage-gb.',
  'disk-error': 'The data of a task could not be read or written. Check the disk, and your quota on it.',
  'consent-storage': `A task needs more disk space than your consent allows. ${ALLOW_MORE}`,
  'consent-time': `A task needs more time than your consent allows. ${ALLOW_MORE}`,
  'consent-memory': `A task needs more memory than you allow. ${ALLOW_MORE}`,
  consent: `A task asks for something that your consent does not allow. ${ALLOW_MORE}`,
  sandbox:
    'Tasks fail, because the sandbox does not start. That happens when the installation is moved, replaced or removed. Restart Askee, and check it with: askee doctor',
  crash:
    "A task's process crashed or was killed. If that goes on, check the free memory and your security software, and run: askee doctor",
  time: `A task took longer than the project allows. ${NOTHING_TO_DO}`,
  memory: `A task took more memory than the project allows. ${NOTHING_TO_DO}`,
  program: 'The program of a task could not be loaded. It may need a newer Askee: askee update',
  'machine-memory':
    'The tasks need more memory than this computer can spare. Only the project can change that.',
  browser: 'A task cannot be computed in a browser.',
  proofs:
    'The job needs proofs, which this computer cannot make. See: askee help researchers/checkers#proofs',
  outdated: 'The job needs a newer Askee, or a feature or a sandbox that this one lacks: askee update',
  clock: "This computer's clock and the project's differ by more than five minutes. Check the date and time.",
  rejected: 'The job does not take this computer. Only the project can change that.',
  network:
    'The data of a task could not be transferred. If that goes on, see the connection with: askee status',
  unknown: 'A task or an offer failed with the error below. If that goes on, restart Askee.',
}

export const TASK_REASONS: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(PROBLEMS).map(([cause, text]) => [`task/${cause}`, text]),
)
