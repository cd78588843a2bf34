import { createFormatters } from '../formats.ts'

const { count, several } = createFormatters('en')

export const jobMessages = {
  say: 'Start a job.',
  because: 'Volunteers run your program once for each input.',
  roles: {
    program: { title: 'Program', hint: 'A Python script (.py) or a WASI program (.wasm)' },
    inputs: { title: 'Inputs', hint: 'One task for each file' },
    shared: { title: 'Shared files', hint: 'Optional: data and modules that every task reads' },
  },
  choose: { file: 'Choose a file', files: 'Add files', folder: 'Add a folder' },
  files: (files: number, size: string) => `${several(files, 'file', 'files')}, ${size}`,
  remove: 'Remove',
  args: 'Arguments',
  argsHint: '{} stands for the input file. Without it, the program reads the input from standard input.',
  purpose: 'Purpose',
  noInvitation: 'Volunteers work only for the purpose of an invitation.',
  invite: 'Invite volunteers',
  agreement: 'Verification',
  /** The labels for each value of f, the number of wrong answers that a task tolerates. The array index is f. */
  agreements: ['Trust a single computer', 'Two computers must agree', 'Three computers must agree'],
  trialInput: 'Input to try',
  start: (tasks: number) => `Start ${several(tasks, 'task', 'tasks')}`,
  try: 'Try on this computer',
  cancel: 'Cancel',
  visible: 'Volunteers can read all of these files. Trying sends nothing.',
  copying: (done: number, all: number) => `Copying file ${count(done + 1)} of ${count(all)}.`,
  trying: 'It runs on this computer, in the sandbox that volunteers use.',
  python: 'The first time, Askee downloads and prepares Python, which can take minutes.',
  preparing: 'The job is being prepared.',
  notStarted: 'The job could not start.',
  worked: 'It works on this computer.',
  failed: 'It failed on this computer.',
  output: 'Output',
  created: 'Files that it created',
  log: 'Messages',
  saveErrors: 'Save the error output',
  resume: 'Run the remaining tasks',
  end: 'End the job',
  delete: 'Delete the job',
  confirmDelete: (name: string) =>
    `Delete ${name} with Askee’s copy of its files and results? Your own files and saved results stay.`,
  split: 'Split the input into smaller files.',
  tryAgain: 'Try this input on this computer, under New job.',
  faults: {
    'job/no-program': ['No program is chosen.', 'Choose a .py or .wasm file.'],
    'job/quote': ['The arguments have a quotation mark that is not closed.', 'Close or remove it.'],
    'job/no-invitation': [
      'There is no invitation yet.',
      'Invite volunteers first. Your choices here are kept.',
    ],
    'job/changed': ['This file was changed or moved after you chose it. Choose it again:'],
  } as Record<string, readonly [what: string, next?: string]>,
}
