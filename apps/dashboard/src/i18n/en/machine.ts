import { createFormatters } from '../formats.ts'

const { count, moment, several } = createFormatters('en')

export const machineMessages = {
  network: {
    say: (peers: number) => `This computer is connected to ${several(peers, 'other', 'others')}.`,
    because: 'They see your IP address.',
    alone: 'It is looking for others.',
    id: 'Id of this computer',
    addresses: 'Addresses',
    peers: 'Connected',
    limit: (open: number, limit: number) => `${count(open)} of at most ${count(limit)}`,
    full: {
      say: (limit: number, refused: number, at: number) =>
        `This computer holds at most ${count(limit)} connections, and has turned others away ${several(refused, 'time', 'times')} (last: ${moment(at)}).`,
      /** Translations of the agent's remedy, keyed by what sets the limit. */
      remedies: {} as Record<string, string>,
    },
    first: {
      title: 'First peers',
      note: 'From invitations and from how Askee was started',
      states: { connected: 'Connected.', connecting: 'Connecting.', failed: 'Cannot be reached.' },
      /**
       * Translations of the fixes that the agent suggests, keyed by the problem's cause. English needs none, because
       * the agent sends English.
       */
      remedies: {} as Record<string, string>,
    },
  },
  audit: {
    say: {
      good: 'The log is unchanged, and other computers have seen it.',
      unwitnessed: 'The log shows no sign of tampering. No other computer has seen it yet.',
      held: 'This log does not match what other computers have seen.',
    },
    because: (entries: number) =>
      `${several(entries, 'entry records', 'entries record')} what was done on this computer. No entry can be changed unnoticed.`,
    verify: 'Check it now',
    verdict: {
      whole: 'Nothing was changed.',
      unwitnessed: 'No change was found, but no other computer could confirm that.',
      changed: 'The log was changed.',
    },
    newest: 'Newest entries',
    actions: {
      'audit.began': 'The log began',
      'audit.verified': 'The log was checked',
      'audit.exported': 'The log was exported',
      'audit.purged': 'The content of old entries was deleted',
      'audit.erased': 'The content of entries was erased on request',
      'audit.alarm': 'Alarm',
      'key.published': 'A key was published',
      'key.rotated': 'A key was replaced',
      'key.revoked': 'A key was revoked',
    } as Record<string, string>,
    older: 'Older entries',
    when: 'When',
    what: 'What',
    outcome: 'Result',
    outcomes: { done: 'done', refused: 'refused', failed: 'failed' },
    proof: 'Proof',
  },
  diagnostics: {
    say: 'How this computer isolates the work.',
    contained: 'The operating system enforces the sandbox: no files, no network.',
    process:
      'Only the JavaScript engine keeps work away from your files and the network. Agree only to requests from people you trust.',
    missing: 'Missing sandbox layers',
    missingNote: 'This command shows what each layer adds and how to get it:',
    enforced: (many: number) =>
      `${several(many, 'sandbox layer isolates', 'sandbox layers isolate')} each task`,
    engine: 'Engine',
    version: 'Askee',
    keys: 'Keys',
  },
  settings: {
    say: 'This window.',
    because: 'Your consents decide what Askee may do. These settings do not.',
    language: 'Language',
    asking: 'Show the menu for researchers',
    askingChoices: { used: 'Once I use it', always: 'Always', never: 'Never' },
    look: 'Look',
    looks: { system: 'Same as the system', light: 'Light', dark: 'Dark' },
    fragments: (most: string) => `Keep encrypted notes for other computers, ${most} of memory at most`,
    keeping: { 'with-consent': 'While I help somebody', on: 'Always', off: 'Never' },
    updates: 'Look for new versions of Askee',
    looking: { daily: 'Once a day', never: 'Never' },
    slots: 'Tasks at once',
    storage: 'Disk used',
    of: (used: string, all: string) => `${used} of ${all}`,
    stopAgent: 'Stop the agent',
    stopNote: 'Nothing runs until you start Askee again. Your consents stay.',
  },
}
