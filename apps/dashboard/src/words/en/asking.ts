import { formatsIn } from '../formats.ts'

const { count, day, several } = formatsIn('en')

export const asking = {
  campaigns: {
    say: (running: number) =>
      running === 0
        ? 'You are not asking anybody for help now.'
        : `${several(running, 'campaign is running', 'campaigns are running')}.`,
    because:
      'A campaign is a program and its inputs. Volunteers compute them, and matching answers are accepted.',
    start: 'To start one, type:',
    name: 'Campaign',
    state: {
      running: 'running',
      finished: 'finished',
      expired: 'ran out of time',
      cancelled: 'ended by you',
    },
    accepted: 'Confirmed',
    done: (name: string, percent: number) => `${name} is ${count(percent)} % done.`,
    left: (time: string) => `It needs about ${time} more at the pace so far.`,
    noPace: 'The time left is unknown until the first results arrive.',
    over: {
      finished: 'All tasks are decided.',
      expired: 'Its time ran out.',
      cancelled: 'You ended it. Confirmed results are kept.',
    },
    waits: 'No volunteer can help now. They may be offline or paused. Hand out an invitation to find more.',
    waitsForPaused: 'Your volunteers are paused or in use. The work continues when they resume.',
    failures: {
      title: 'Failed tasks',
      total: (tasks: number) => `${several(tasks, 'task', 'tasks')} failed.`,
      tasks: (numbers: readonly number[], all: number) =>
        `${all === 1 ? 'Task' : 'Tasks'} ${numbers.join(', ')}${all > numbers.length ? ` and ${count(all - numbers.length)} more` : ''}.`,
      used: (time: string) => `Stopped after ${time} of processor time.`,
      retried: 'Waiting for another attempt.',
      causes: {
        time: ['Out of time', 'Split the input, or run it again with a higher limit:'],
        memory: ['Out of memory', 'Split the input, or run it again with a higher limit:'],
        'volunteer-time': [
          'Volunteers allow too little time',
          'Split the input, or invite volunteers who allow longer tasks.',
        ],
        'volunteer-memory': [
          'Volunteers allow too little memory',
          'Split the input, or invite volunteers who allow more memory.',
        ],
        output: ['Output too large', 'Split the input, or run it again with a higher limit:'],
        trap: ['The program crashed or ran out of memory', 'Try it on this computer:'],
        module: ['Volunteers could not load the program', 'Try it on this computer:'],
        engine: ['The volunteers’ engine failed', 'Try it on this computer:'],
      },
    },
    save: (results: number) => `Save ${several(results, 'result', 'results')}`,
    end: 'End the campaign',
    states: {
      accepted: 'Confirmed',
      running: 'Being computed',
      pending: 'Not started',
      undecidable: 'Not decided',
    },
    notes: {
      accepted: 'Enough computers found the same result',
      undecidable: 'Too few computers agreed on an answer',
      failed: 'Failed, or too few computers agreed on an answer',
      trusted: 'Enough computers found the same result, or one computer found it and passed later checks',
      checked: 'The campaign’s checker accepted the result',
      provisional: (results: number) =>
        `${several(results, 'result is', 'results are')} provisional: each comes from one computer and depends on that computer’s next checks`,
    },
    all: 'All tasks',
    volunteers: 'Volunteers',
    ready: 'Ready',
    frozen: 'Of these, in use by their owners',
    limited: 'Of these, limits too low for a task',
    paused: 'Paused',
    gone: 'Away',
    accused: 'Gave wrong answers',
    ending: 'Their consent ends too soon',
    cramped: 'Too little disk allowed',
    disreputable: 'Reputation too low',
    unattested: 'Askee too old, or tasks not contained',
    liars: 'Wrong answers',
    results: 'Results',
    task: (index: number) => `Task ${count(index + 1)}`,
  },
  invite: {
    say: 'Invite volunteers.',
    because: 'They read what you write here, word for word, and decide.',
    purpose: 'What is it for?',
    purposeHint: 'One sentence. Only work for this purpose can use their computers.',
    name: 'Who are you?',
    nameHint: 'A name that they know',
    kinds: 'Which work',
    create: 'Make the invitation',
    standing: 'Invitations to hand out',
    until: (at: number) => `It is valid until ${day(at)}.`,
    reach: {
      network:
        'Only computers in your own network can use it. For others, start Askee with --bootstrap and the address of a relay.',
      machine: 'Only this computer can use it.',
    } as Record<string, string>,
    copy: 'Copy link',
    copied: 'Copied',
    save: 'Save picture',
    code: 'Code of the invitation',
    missing: 'Write what it is for, and choose a kind of work.',
  },
  simulation: {
    say: 'Try Askee on this computer alone.',
    because: 'It starts several real agents here. Some of them cheat. Nobody else takes part.',
    nodes: 'Computers',
    faulty: 'Cheats',
    fault: 'They',
    faults: {
      liar: 'lie',
      copier: 'copy',
      colluder: 'agree on a lie',
      crasher: 'crash',
      silent: 'fall silent',
      slow: 'are slow',
    },
    workload: 'Work',
    everything: 'all of it',
    run: 'Start',
    stop: 'Stop',
    running: (accepted: number, planned: number) =>
      planned === 0
        ? 'The computers are starting.'
        : `${count(accepted)} of ${several(planned, 'task is', 'tasks are')} confirmed.`,
    found: (many: number) =>
      many === 0
        ? 'Nobody was caught lying.'
        : `${several(many, 'computer', 'computers')} lied and ${many === 1 ? 'was' : 'were'} caught.`,
    wrong: 'A wrong result was accepted.',
    right: 'Every accepted result is right: this computer recomputed it to check.',
    failed: 'The simulation ended without a verdict.',
    votes: 'Answers',
    task: 'Task',
    answer: 'Result',
    states: { open: '', accepted: 'confirmed', undecidable: 'not decided' },
    computing: 'computing',
    same: 'Answer is in',
    other: 'Wrong answer',
    accused: 'Accused by the others',
    export: 'Save the report',
  },
}
