/** The lines of a consent's text, each with the behavior that it allows or promises. */
import { replaceInvisible } from '@askee/core/text'
import { HOUR } from '@askee/core/units'
import { type ConsentTerms, type DataCategory, flattenLimits, type TaskKind } from '../terms.ts'
import type { ConsentManifest } from './manifest.ts'

/** A behavior that needs its own line in the text. A consent whose text lacked the line does not allow it. */
export type ConsentClause =
  /** The requester publishes how reliably this node works. */
  | 'reliability-reports'
  /** The requester publishes this node's wrong results. */
  | 'zone-notices'
  /** A task's checkpoints, and its states in a dispute, go to the requester. */
  | 'saved-states'
  /** Shared data travels to and from other volunteers. */
  | 'shared-data'
  /** Programs travel to and from other volunteers. */
  | 'program'
  /** This node stores others' recovery fragments on disk. */
  | 'recovery-fragments'
  /** The published records of the requester's jobs contain this node's id and receipts, also those from before this consent. */
  | 'job-records'

const KIND_WORDS: Readonly<Record<TaskKind, string>> = {
  'ml-training': 'training of machine-learning models',
  'data-processing': 'processing of data sets',
  'scientific-compute': 'scientific computation',
}

const DATA_WORDS: Readonly<Record<DataCategory, string>> = {
  task: 'non-personal programs, inputs and results',
  machine: 'facts about this computer (engine, slots, memory)',
  personal: 'DATA ABOUT PERSONS',
}

const CONTAINMENT_WORDS = {
  contained: 'in a sandbox of the operating system, without access to your files or the network.',
  process:
    'in a process of its own. On this machine only the JavaScript engine keeps it from your files and the network: allow this only to people you trust.',
  browser: "in your browser's sandbox, without access to your files or the network.",
} as const

const UNITS = [
  ['days', 24 * HOUR],
  ['h', HOUR],
  ['min', 60_000],
  ['s', 1000],
  ['ms', 1],
] as const

/** Whether this machine enforces a consent's CPU limit (`held`) or not. */
export type CpuLimitEnforcement = 'held' | 'not-held'

const PROCESSOR_WORDS: Readonly<Record<CpuLimitEnforcement, string>> = {
  held: ' of one processor for each task; tasks give way to your programs',
  'not-held':
    ' (recorded, but not enforced on this machine: tasks use the processor time that your programs leave)',
}

/** `confirmed` if the domain that a manifest names lists the requester's key, which shows that the domain is the requester's. */
export type DomainConfirmation = 'confirmed' | 'unconfirmed'

/** The third parties through which an invitation connects. */
export interface Intermediaries {
  /** The hosts of the relays. */
  readonly relays?: readonly string[]
  readonly stun?: string | undefined
}

export type Requester = Pick<ConsentManifest, 'requester' | 'author' | 'name' | 'domain'>
export type Containment = keyof typeof CONTAINMENT_WORDS

const FILES_WORDS: Readonly<Record<Containment, string>> = {
  contained: 'It cannot see your files.',
  process: 'Only the JavaScript engine keeps it from your files: agree only if you trust the requester.',
  browser: 'It cannot see your files. You trust the script of this website.',
}

/** Everything that a consent's text depends on. */
export interface TextSubject {
  readonly manifest: Requester
  readonly terms: ConsentTerms
  readonly containment: Containment
  readonly processor: CpuLimitEnforcement
  readonly domain: DomainConfirmation
  readonly intermediaries?: Intermediaries
}

interface Line {
  /** The text, or a function that returns it, or false if the line does not apply. */
  readonly text: string | ((subject: TextSubject) => string | false)
  readonly allows?: readonly ConsentClause[]
}

/**
 * The text is rendered from this table, and `listClauses` derives from it what a consent allows. The other lines state limits and
 * promises that hold for every consent; their comments name the code that keeps them.
 */
const LINES: readonly Line[] = [
  { text: summarizeRequest },
  { text: summarizeLimits },
  {
    text: ({ containment }) =>
      `${FILES_WORDS[containment]} Others learn your internet address. You can end it at any time.`,
  },
  {
    text: 'The requester may tell others how reliably this computer works.',
    allows: ['reliability-reports'],
  },
  { text: '' },
  // The token's audience, purposes and kinds: `assertConsentCoversWork`.
  { text: ({ manifest }) => `Who asks:       node ${manifest.requester}` },
  { text: ({ manifest }) => `                ${signerNote(manifest)}` },
  { text: ({ terms }) => `What for:       ${terms.purposes.map(oneLine).join('; ')}` },
  { text: "                (the requester's word; not checked. Work that names another purpose is refused)" },
  {
    text: ({ terms }) =>
      `Kinds of work:  ${terms.permissions.tasks.kinds.map((kind) => KIND_WORDS[kind]).join('; ')}`,
  },
  // The requester's statement, which a volunteer cannot check.
  {
    text: ({ terms: { data } }) =>
      `Data:           ${data.length === 0 ? 'nothing is named' : data.map((item) => DATA_WORDS[item]).join('; ')}`,
  },
  // `transitionConsent`.
  {
    text: ({ terms: { lifetime, maxRenewals } }) =>
      `Until when:     ${span(lifetime)} from the grant${maxRenewals === 0 ? '' : `; you can renew it ${maxRenewals === 1 ? 'once,' : `${maxRenewals} times, each time`} for ${span(lifetime)} at most`}`,
  },
  // `assertConsentCoversWork`, and for a running task the worker's `superviseExecution`.
  {
    text: ({ terms }) => {
      const { minReputation } = terms.permissions.tasks
      return `Work from:      this requester only, ${minReputation === 0 ? 'whatever its reputation' : `while its reputation here is at least ${minReputation} of 1`}`
    },
  },
  {
    text: ({ terms: { permissions } }) =>
      `Each task:      at most ${span(permissions.tasks.maxDurationHours * HOUR)} of processor time and ${permissions.resources.ramMbMax} MiB of memory`,
  },
  {
    text: '                (the engine that compiles and runs it takes extra memory, more for a larger program)',
  },
  { text: '                (it is saved on disk, and resumes after a pause or a restart)' },
  // The worker's `limits` folder enforces the processor, storage and network limits.
  {
    text: ({ terms, containment, processor }) =>
      `Processor:      up to ${terms.permissions.resources.cpuPercentMax} %${containment === 'browser' && processor === 'held' ? ' of one processor for each task' : PROCESSOR_WORDS[processor]}`,
  },
  {
    text: ({ terms }) =>
      `Storage:        up to ${terms.permissions.resources.storageGbMax} GB on disk for its programs, inputs, results, saved tasks and compiled code; more is refused`,
  },
  {
    text: ({ containment }) =>
      containment !== 'browser' &&
      '                (logs are not counted; the agent also has its own limit for all consents together)',
  },
  // The quotas are those of `@askee/personality/fragments`. The requester's part is kept by the agent's `RecoveryTerms`.
  {
    text: ({ containment }) =>
      containment !== 'browser' &&
      "Recovery:       this computer keeps up to 1 MiB of volunteers' encrypted fragments on disk and 4 MiB in memory, and passes them on; the requester keeps yours, unless it turns that off",
    allows: ['recovery-fragments'],
  },
  {
    text: ({ terms }) =>
      `Network:        up to ${terms.permissions.resources.bandwidthMbpsMax} Mbit/s to and from that node together, in bursts of 1.25 MiB or a tenth of a second; more waits`,
  },
  {
    text: '                (programs and shared files may also travel to and from its other volunteers, within this limit)',
    allows: ['shared-data', 'program'],
  },
  {
    text: '                (the upkeep of the mesh is not counted: connections, keys, news and records of others)',
  },
  // The governor, the token's flag `resourceMonitoring`, and the audit log.
  {
    text: ({ terms, containment }) =>
      containment === 'browser'
        ? 'While you work: a tab cannot notice you or other programs, and keeps working'
        : `While you work: tasks give way to you; Askee measures the load of the machine${terms.permissions.monitoring.resourceMonitoring ? '' : ' for that alone'}; it logs what it does`,
  },
  {
    text: 'What leaves:    results and saved states of the tasks, how much work they took, and this consent. No files of yours.',
    allows: ['saved-states'],
  },
  { text: 'Others learn:   the IP address of this machine, and that it takes part.' },
  {
    text: '                (reports on reliability are public: counts of tasks, and for up to four weeks a wrong result and its proof)',
    allows: ['zone-notices'],
  },
  {
    text: ({ containment }) =>
      containment !== 'browser' &&
      "                (records of its jobs, including earlier ones, may list this computer's id and signed results; a published record cannot be recalled)",
    allows: ['job-records'],
  },
  // The invitation store contacts these two only while the consent lasts.
  {
    text: ({ intermediaries: { relays = [] } = {} }) =>
      relays.length > 0 &&
      `Relay:          ${oneLine(relays.join(', '))} (learns your IP address and whom you connect to; cannot read the traffic)`,
  },
  {
    text: ({ intermediaries: { stun } = {} }) =>
      stun !== undefined &&
      `STUN server:    ${oneLine(stun)} (learns your IP address, to set up direct connections)`,
  },
  // The executor's own description of its sandbox.
  { text: ({ containment }) => `Where it runs:  ${CONTAINMENT_WORDS[containment]}` },
  // The effects of `Revoke` in `transitionConsent`.
  {
    text: ({ containment }) =>
      `Ending it:      at any time, with ${containment === 'browser' ? 'the button on this page' : 'one command: askee consent revoke'}. Running work stops at once and its data is erased.`,
  },
]

function renderLine({ text }: Line, subject: TextSubject): string | false {
  return typeof text === 'string' ? text : text(subject)
}

export function renderLines(subject: TextSubject): string {
  return LINES.map((line) => renderLine(line, subject))
    .filter((text) => text !== false)
    .join('\n')
}

/** Returns what the subject's text allows. */
export function listClauses(subject: TextSubject): ConsentClause[] {
  return LINES.filter((line) => renderLine(line, subject) !== false).flatMap(({ allows = [] }) => allows)
}

function summarizeRequest({ manifest, terms, domain: confirmation }: TextSubject): string {
  const { author, requester, name, domain } = manifest
  // A quotation mark in the requester's text could end the quotation.
  const quoted = (text: string): string => `"${oneLine(text).replaceAll('"', "'")}"`
  const who =
    author === requester && name !== null
      ? `${quoted(name)} (a name that nobody checked)`
      : `Node ${requester.slice(0, 8)}…${requester.slice(-6)}`
  const isConfirmed = author === requester && domain !== null && confirmation === 'confirmed'
  const home = isConfirmed ? ` of ${domain} (confirmed by its website)` : ''
  return `${who}${home} asks to use this computer for: ${terms.purposes.map(quoted).join(', ')}.`
}

function summarizeLimits({ terms, containment, processor }: TextSubject): string {
  const { cpuPercentMax, ramMbMax, storageGbMax } = flattenLimits(terms.permissions)
  const whole = `as many processors as ${containment === 'browser' ? 'you choose' : 'your rules allow'}`
  const limited = cpuPercentMax === 100 ? whole : `up to ${cpuPercentMax} % of the processor`
  const share = processor === 'held' ? limited : 'all the processor time that your programs leave'
  return `For ${span(terms.lifetime)} it may use ${share}, ${ramMbMax} MiB of memory a task and ${storageGbMax} GB of disk.${terms.data.includes('personal') ? ' The work is about persons.' : ''}`
}

function signerNote({ author, requester, name, domain }: Requester): string {
  if (author !== requester) {
    return '(these terms were written on this machine, not signed by the requester: compare its id with one you trust)'
  }
  const called = name === null ? 'gives no name' : `calls itself "${oneLine(name)}"`
  const home = domain === null ? 'names no domain' : `says that ${domain} is its own`
  return `(signed these terms with that key; ${called} and ${home}. The signature proves neither name nor domain)`
}

/** Replaces control characters, so that a requester cannot inject lines into the text. */
function oneLine(text: string): string {
  return replaceInvisible(text, () => '�')
}

/** Formats a duration without rounding, so that the text states exactly what is granted. */
function span(milliseconds: number): string {
  const parts: string[] = []
  let rest = Math.round(milliseconds)
  for (const [unit, length] of UNITS) {
    // Durations below two days are given in hours.
    const count = unit === 'days' && rest < 2 * length ? 0 : Math.floor(rest / length)
    if (count > 0) parts.push(`${count} ${unit}`)
    rest -= count * length
  }
  return parts.join(' ') || '0 s'
}
