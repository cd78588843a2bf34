import { createFormatters } from '../formats.ts'

const { count, hours, moment, several } = createFormatters('en')

const minutes = (value: number): string => several(value, 'minute', 'minutes')

/** Messages of the Rules and "Why not" screens. */
export const rulesMessages = {
  days: ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'],
  why: {
    next: (at: number) => `Work resumes at ${moment(at)}.`,
    probably: (at: number) => `Work will probably resume at ${moment(at)}, as it did a week ago.`,
    afterLeaving: (value: number) => `Work resumes when you have been away for ${minutes(value)}.`,
    anyway: 'Run anyway for 30 minutes',
    reasons: 'Why, most important first',
    since: (at: number) => `Since ${moment(at)}.`,
    until: (at: number) => `Until ${moment(at)} at least.`,
    measured: {
      'rules/user-active': (now: string, needed: string) =>
        `You last used it ${now === '0' ? 'less than 1' : now} min ago; ${needed} min are needed.`,
      'rules/battery-low': (now: string, needed: string) => `It is at ${now} %; ${needed} % are needed.`,
      'rules/processor-busy': (now: string, needed: string) =>
        `They took ${now} %; less than ${needed} % is needed.`,
      'rules/network-busy': (now: string, needed: string) =>
        `They took ${now} Mbit/s; less than ${needed} Mbit/s is needed.`,
      'rules/memory-full': (now: string, needed: string) =>
        `They use ${now} %; less than ${needed} % is needed.`,
      'rules/program': (now: string) => `It is “${now}”.`,
      'rules/traffic-cap': (now: string, cap: string) => `Askee has used ${now} of ${cap} GB.`,
      'rules/metered': () => '',
      'work/reputation': (now: string, needed: string) => `It has ${now} of 1; you require ${needed}.`,
      'safety/felt-late': (now: string, needed: string) =>
        `They wake up ${now} ms late; less than ${needed} ms is not noticeable.`,
      'safety/felt-memory': (now: string, needed: string) =>
        `They wait ${now} % of the time; less than ${needed} % is not noticeable.`,
      'safety/hot': (now: string, needed: string) => `It is at ${now} °C; less than ${needed} °C is needed.`,
    } as Record<string, (now: string, needed: string) => string>,
    compared: (now: string, needed: string) => `${now}; ${needed} is needed.`,
    helps: {
      rules: 'Change the rule',
      resume: 'Resume',
      obey: 'Keep to the rules',
      join: 'Open an invitation',
      consents: 'Look at your consents',
      audit: 'Look at the log',
    },
    expected: 'Next 24 hours, as expected',
    ofWork: (time: string) => `${time} of work`,
    bases: {
      'last-week':
        'This assumes that you use the computer as you did a week ago, and that work is available.',
      hours: 'This is based only on your hours. Your use on this day of the week is not recorded yet.',
    },
  },
  rules: {
    say: (minutes: number) =>
      minutes === 0
        ? 'Your computer may never work.'
        : `Your computer may work ${hours(minutes * 60_000)} a week.`,
    byDefault: 'These rules apply until you set your own.',
    lastWeek: (ran: number, allowed: number) =>
      `Askee ran for ${hours(ran)} last week; these rules would have allowed ${hours(allowed)} of work.`,
    notRecorded: 'Askee has no record of last week to test these rules on yet.',
    hours: 'Hours',
    hoursNote: 'Click an hour, or drag across several',
    hour: (day: string, hour: number, isCut: boolean) => `${day} ${hour}:00${isCut ? ', in part' : ''}`,
    hard: 'How hard it works while you are away',
    profiles: {
      quiet: ['Quiet', 'A quarter of the processor.'],
      normal: ['Normal', 'Half of the processor.'],
      full: ['Full', 'All of the processor. You may hear the fan.'],
      own: ['Your own', ''],
    },
    waits: 'When it gives way',
    limits: {
      awayAfter: 'It starts when you have been away for',
      here: 'While you are here it may use',
      processor: 'It waits when other programs use the processor more than',
      processorFor: 'It resumes when they have used less for',
      network: 'It waits when other programs use the network more than',
      networkFor: 'It resumes when they have used less for',
      memory: 'It waits when other programs fill the memory more than',
      battery: 'On battery it waits below',
      temperature: 'It waits when the processor is hotter than',
    },
    off: 'no limit',
    nothing: 'nothing',
    share: (percent: number) => `${count(percent)} % of the processor`,
    minutes,
    metered: 'On a metered network',
    meteredChoices: { wait: 'it waits', work: 'it works' },
    programs: 'It waits while one of these programs runs',
    programsNote: 'names, paths or folders, separated by commas',
    sleepAndTraffic: 'Sleep and traffic',
    stayAwake: 'Keep this computer awake while it works on mains power. The screen may still turn off.',
    cannotStayAwake: 'Askee cannot keep this system awake. Turn off sleep in its power settings.',
    traffic: 'It stops when a month’s traffic reaches',
    trafficSoFar: 'Traffic this month',
    save: 'Save',
    discard: 'Discard the changes',
    saved: 'These rules apply now.',
    unmeasured: (rule: string) => `(No effect: cannot be measured here.) ${rule}`,
    contradictions: {
      'never/hours': 'No hour is allowed, so it will never work.',
      'never/processor': 'It may not use the processor at all, so it will never work.',
      'never/short-hours': 'The allowed hours end before you count as away, so it will never work.',
      'never/last-week': 'With these rules it would not have worked at all last week.',
      'fights/harder-while-here': 'It would work harder while you are here than while you are away.',
      'fights/heat': 'The processor is usually as hot as this limit, so it would stop all the time.',
      'felt/while-here': 'It works while you are here, so your other programs may get slower.',
      'fights/own-programs': 'Askee itself runs as one of these programs, so it would wait for itself.',
      'never/low-threshold': 'The processor, network or memory limit is so low that it would always wait.',
      'unclear/hours': 'Some hours run from one morning into the next. Check that you meant that.',
      'unclear/fraction': 'A percentage is below 1 %. Check that you meant that.',
      'unmatched/wildcard': 'A name with * or ? matches no program. Write its name, path or folder.',
      'unmatched/space': 'A name with a space counts as one program. Separate several programs with commas.',
      'unmatched/unsupported': 'Askee cannot see which programs run here, so the list has no effect.',
    } as Record<string, string>,
    perConsent: 'What each project may use at most',
  },
}
