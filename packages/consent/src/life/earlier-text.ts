/**
 * Replacements that turn the consent text into the text that an earlier release showed for the same terms. They keep the
 * hashes in users' scripts (`--accept-terms HASH`) valid. Any change of wording in lines.ts needs a row here.
 * Each pattern is anchored to the start or end of a line, where text from a requester cannot appear.
 */
type Rewording = readonly (readonly [newer: RegExp, older: string])[]

/** The wordings that differ in what they allow, each named after what it added. */
export const WORDING = {
  first: 1,
  reports: 2,
  /** The last release of 0.1.0, and 0.2.0. */
  savedTasks: 3,
  /** 0.3.0 and 0.4.0. */
  notices: 4,
  /** 0.5.0. */
  recovery: 5,
  records: 6,
} as const
export type Wording = (typeof WORDING)[keyof typeof WORDING]

/** Removes the line that lets published records identify this machine. */
const WITHOUT_RECORDS: Rewording = [[/^ +\(records of its jobs, .*\n/m, '']]

/** Turns the current consent text into its sixth version, which gave the requester the same quota as a volunteer. */
const TO_SIXTH: Rewording = [
  ...WITHOUT_RECORDS,
  [
    /^(Recovery: +).*$/m,
    "$1this computer and the requester each keep up to 1 MiB of volunteers' encrypted recovery fragments on disk, and pass them on",
  ],
]

/** Also removes the line that lets this machine store others' recovery fragments on disk. */
const WITHOUT_RECOVERY: Rewording = [...WITHOUT_RECORDS, [/^Recovery: .*\n/m, '']]

/**
 * Turns the current consent text into its fifth version, which named neither the relay nor programs among the files that are
 * passed on. The line about a STUN server stays: no earlier release contacted one, so no earlier hash may allow it.
 */
const TO_FIFTH: Rewording = [
  ...WITHOUT_RECOVERY,
  [/^(Network: .*\n +\()programs and /m, '$1'],
  [/^Relay: .*\n/m, ''],
]

/** Turns the fifth version of the consent text into the fourth, which did not list what reports on reliability contain. */
const TO_FOURTH: Rewording = [[/^(Others learn: .*)\n +\(reports on reliability .*$/m, '$1']]

/** Turns the fourth version of the consent text into the third, which gave whole CPUs as a percentage. */
const TO_THIRD: Rewording = [
  [/^(For [\w ]+ it may use) as many processors as your rules allow/m, '$1 up to 100 % of the processor'],
]

/** Turns the third version of the consent text into the second, which did not mention CPU time, saved tasks or shared files. */
const TO_SECOND: Rewording = [
  [/^(Each task: .*) of processor time (and .*)\n +\(the engine .*\n +\(it is saved .*$/m, '$1 $2'],
  [/^(Storage: .*) results, saved tasks and/m, '$1 results and'],
  [/^(Network: .*)\n +\(shared files .*$/m, '$1'],
  [/^(What leaves: +results) and saved states/m, '$1'],
]

/** Turns the second version of the consent text into the first version. */
const TO_FIRST: Rewording = [
  [
    /^(Only the JavaScript engine keeps it from your files: agree only if you trust) the requester/m,
    '$1 who asks',
  ],
  [/^The requester may tell others/m, 'Who asks may tell others'],
  [
    /^( +\(signed these terms .*)\. The signature proves neither name nor domain\)$/m,
    '$1, which this text does not verify)',
  ],
  [/^(Data: .*)non-personal programs, inputs and results/m, '$1programs, inputs and results about nobody'],
  [/^(Data: .*)facts about this computer/m, '$1what this node says of itself'],
  [/^Data: {11}/m, 'About what:     '],
  [
    /^(Work from: +)this requester only, whatever its reputation$/m,
    '$1anybody whom this consent names, known here or not',
  ],
  [
    /^(Work from: +)this requester only, while its reputation here/m,
    '$1whom this consent names, while its conduct known here',
  ],
  [
    /^(Processor: .*) of one processor for each task; tasks give way to your programs$/m,
    '$1: each task is held to that share of one processor, and gives way to your programs',
  ],
  [
    /^(Processor: .*) \(recorded, but not enforced on this machine: .*\)$/m,
    '$1 (written down; nothing on this machine holds a task to it: tasks take what your programs leave of the processors)',
  ],
  [
    /^(Storage: .*) inputs, results and compiled code;/m,
    '$1 inputs and results and what is compiled of them;',
  ],
  [
    /^( +)\(logs are not counted; .*\)$/m,
    "$1(records of what was done, and the agent's own limit for all consents together, come beside it)",
  ],
  [
    /^( +)\(the upkeep of the mesh is not counted: .*\)$/m,
    '$1(what keeps the mesh together, connections, keys, news and records of others, comes beside it)',
  ],
  [
    /^(While you work: .*) Askee measures the load of the machine(.*); it logs what it does$/m,
    '$1 the load of the machine is looked at$2; what is done is written down',
  ],
  [
    /^(Where it runs: +)in a sandbox of the operating system, .*$/m,
    '$1in a sandbox that the operating system closes: no files of yours, no network.',
  ],
  [/^(Ending it: .*) Running work stops/m, '$1 Running work dies'],
]

export function omitRecordsLine(text: string): string {
  return reword(text, WITHOUT_RECORDS)
}

export function omitRecoveryLine(text: string): string {
  return reword(text, WITHOUT_RECOVERY)
}

/** Returns a consent text as Askee 0.5.0 showed it. */
export function toSixthConsentText(text: string): string {
  return reword(text, TO_SIXTH)
}

/** Returns a consent text as Askee 0.4.0 showed it. */
export function toFifthConsentText(text: string): string {
  return reword(text, TO_FIFTH)
}

/** Returns a consent text as its fourth, third and second version read. */
export function listRecentWordings(text: string): [string, string, string] {
  const fourth = reword(text, [...TO_FIFTH, ...TO_FOURTH])
  const third = reword(fourth, TO_THIRD)
  return [fourth, third, reword(third, TO_SECOND)]
}

/**
 * Rewrites a consent text in the oldest wording that is still accepted. The result includes the opening summary, which Askee
 * 0.1 did not show.
 */
export function toOldestConsentText(text: string): string {
  return reword(text, [...TO_FIFTH, ...TO_FOURTH, ...TO_THIRD, ...TO_SECOND, ...TO_FIRST])
}

function reword(text: string, rewording: Rewording): string {
  return rewording.reduce((changed, [newer, older]) => changed.replace(newer, older), text)
}
