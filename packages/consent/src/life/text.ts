import { replaceInvisible } from '@askee/core/text'
import { HOUR } from '@askee/core/units'
import { type ConsentTerms, type DataCategory, flattenLimits, type TaskKind } from '../terms.ts'
import { digestOfText } from '../token/jws.ts'
import {
  listRecentWordings,
  omitRecoveryLine,
  toFifthConsentText,
  toOldestConsentText,
} from './earlier-text.ts'
import type { ConsentManifest } from './manifest.ts'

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

type Requester = Pick<ConsentManifest, 'requester' | 'author' | 'name' | 'domain'>
type Containment = keyof typeof CONTAINMENT_WORDS

/** The line of the consent text that lets the requester report this node's reliability. Without it, no reports are made. */
const CONDUCT_LINE = 'The requester may tell others how reliably this computer works.'

/**
 * Returns the exact text that a user reads before granting a consent: a four-line summary, an empty line, and the details.
 * The text's SHA-256 goes into the token as proof of what was shown. The same arguments always give the same text. Users'
 * scripts depend on the hash, so read earlier-text.ts before you change the wording.
 * @param terms the terms to grant, possibly narrowed
 * @param containment how this machine sandboxes tasks
 * @param processor whether this machine enforces the consent's CPU limit
 * @param domain whether the requester's domain is confirmed; only a confirmed domain appears in the first line
 */
export function renderConsentText(
  manifest: Requester,
  terms: ConsentTerms,
  containment: Containment,
  processor: CpuLimitEnforcement,
  domain: DomainConfirmation,
  intermediaries: Intermediaries = {},
): string {
  return `${summary(manifest, terms, containment, processor, domain)}\n\n${details(manifest, terms, containment, processor, intermediaries)}`
}

/**
 * Returns the digest of a consent text in its oldest wording, without the line that lets the requester report this node's
 * reliability to others.
 */
export function digestWithoutReliabilityReports(text: string): string {
  return digestOfConsentText(toOldestConsentText(text.replace(`\n${CONDUCT_LINE}\n\n`, '\n\n')))
}

/** Returns the digest of a consent text in the wording of 0.2.0, which allows reports on reliability but no zone notices. */
export function digestWithoutNotices(text: string): string {
  return digestOfConsentText(listRecentWordings(text)[0] as string)
}

/** Returns the digest of a consent text without the line on recovery fragments. */
export function digestWithoutRecovery(text: string): string {
  return digestOfConsentText(omitRecoveryLine(text))
}

/**
 * Checks the hash that the user agreed to, and returns the text digest to put into the token.
 * The oldest wordings of the consent text did not mention reports on this node's reliability. If the user agreed to one of
 * those, the returned digest is that of a text that does not allow such reports. The same holds for zone notices and
 * recovery fragments.
 * @param accepted the hash of `text`, in its current or an older wording
 * @returns undefined if `accepted` matches no wording of `text`
 */
export function resolveAcceptedTextDigest(text: string, accepted: string): string | undefined {
  const earlier = toOldestConsentText(text)
  if (accepted === digestOfConsentText(text)) return accepted
  if ([omitRecoveryLine(text), toFifthConsentText(text)].map(digestOfConsentText).includes(accepted))
    return digestWithoutRecovery(text)
  if ([...listRecentWordings(text), earlier].map(digestOfConsentText).includes(accepted))
    return digestWithoutNotices(text)
  const released = digestOfConsentText(earlier.slice(earlier.indexOf('\n\n') + 2))
  const withoutReports = digestWithoutReliabilityReports(text)
  return accepted === withoutReports || accepted === released ? withoutReports : undefined
}

const FILES_WORDS: Readonly<Record<Containment, string>> = {
  contained: 'It cannot see your files.',
  process: 'Only the JavaScript engine keeps it from your files: agree only if you trust the requester.',
  browser: 'It cannot see your files. You trust the script of this website.',
}

function summary(
  { author, requester, name, domain }: Requester,
  terms: ConsentTerms,
  containment: Containment,
  processor: CpuLimitEnforcement,
  confirmation: DomainConfirmation,
): string {
  const { cpuPercentMax, ramMbMax, storageGbMax } = flattenLimits(terms.permissions)
  // A quotation mark in the requester's text could end the quotation.
  const quoted = (text: string): string => `"${oneLine(text).replaceAll('"', "'")}"`
  const who =
    author === requester && name !== null
      ? `${quoted(name)} (a name that nobody checked)`
      : `Node ${requester.slice(0, 8)}…${requester.slice(-6)}`
  const isConfirmed = author === requester && domain !== null && confirmation === 'confirmed'
  const home = isConfirmed ? ` of ${domain} (confirmed by its website)` : ''
  const whole = `as many processors as ${containment === 'browser' ? 'you choose' : 'your rules allow'}`
  const limited = cpuPercentMax === 100 ? whole : `up to ${cpuPercentMax} % of the processor`
  const share = processor === 'held' ? limited : 'all the processor time that your programs leave'
  return [
    `${who}${home} asks to use this computer for: ${terms.purposes.map(quoted).join(', ')}.`,
    `For ${span(terms.lifetime)} it may use ${share}, ${ramMbMax} MiB of memory a task and ${storageGbMax} GB of disk.${terms.data.includes('personal') ? ' The work is about persons.' : ''}`,
    `${FILES_WORDS[containment]} Others learn your internet address. You can end it at any time.`,
    CONDUCT_LINE,
  ].join('\n')
}

function details(
  manifest: Requester,
  terms: ConsentTerms,
  containment: Containment,
  processor: CpuLimitEnforcement,
  { relays = [], stun }: Intermediaries,
): string {
  const { resources, tasks, monitoring } = terms.permissions
  const lifetime = span(terms.lifetime)
  const isTab = containment === 'browser'
  return [
    `Who asks:       node ${manifest.requester}`,
    `                ${signerNote(manifest)}`,
    `What for:       ${terms.purposes.map(oneLine).join('; ')}`,
    "                (the requester's word; not checked. Work that names another purpose is refused)",
    `Kinds of work:  ${tasks.kinds.map((kind) => KIND_WORDS[kind]).join('; ')}`,
    `Data:           ${terms.data.length === 0 ? 'nothing is named' : terms.data.map((item) => DATA_WORDS[item]).join('; ')}`,
    `Until when:     ${lifetime} from the grant${terms.maxRenewals === 0 ? '' : `; you can renew it ${terms.maxRenewals === 1 ? 'once,' : `${terms.maxRenewals} times, each time`} for ${lifetime} at most`}`,
    `Work from:      ${tasks.minReputation === 0 ? 'this requester only, whatever its reputation' : `this requester only, while its reputation here is at least ${tasks.minReputation} of 1`}`,
    `Each task:      at most ${span(tasks.maxDurationHours * HOUR)} of processor time and ${resources.ramMbMax} MiB of memory`,
    '                (the engine that compiles and runs it takes extra memory, more for a larger program)',
    '                (it is saved on disk, and resumes after a pause or a restart)',
    `Processor:      up to ${resources.cpuPercentMax} %${isTab && processor === 'held' ? ' of one processor for each task' : PROCESSOR_WORDS[processor]}`,
    `Storage:        up to ${resources.storageGbMax} GB on disk for its programs, inputs, results, saved tasks and compiled code; more is refused`,
    ...(isTab
      ? []
      : [
          '                (logs are not counted; the agent also has its own limit for all consents together)',
          "Recovery:       this computer and the requester each keep up to 1 MiB of volunteers' encrypted recovery fragments on disk, and pass them on",
        ]),
    `Network:        up to ${resources.bandwidthMbpsMax} Mbit/s to and from that node together, in bursts of 1.25 MiB or a tenth of a second; more waits`,
    '                (programs and shared files may also travel to and from its other volunteers, within this limit)',
    '                (the upkeep of the mesh is not counted: connections, keys, news and records of others)',
    isTab
      ? 'While you work: a tab cannot notice you or other programs, and keeps working'
      : `While you work: tasks give way to you; Askee measures the load of the machine${monitoring.resourceMonitoring ? '' : ' for that alone'}; it logs what it does`,
    'What leaves:    results and saved states of the tasks, how much work they took, and this consent. No files of yours.',
    'Others learn:   the IP address of this machine, and that it takes part.',
    '                (reports on reliability are public: counts of tasks, and for up to four weeks a wrong result and its proof)',
    ...(relays.length === 0
      ? []
      : [
          `Relay:          ${oneLine(relays.join(', '))} (learns your IP address and whom you connect to; cannot read the traffic)`,
        ]),
    ...(stun === undefined
      ? []
      : [`STUN server:    ${oneLine(stun)} (learns your IP address, to set up direct connections)`]),
    `Where it runs:  ${CONTAINMENT_WORDS[containment]}`,
    `Ending it:      at any time, with ${isTab ? 'the button on this page' : 'one command: askee consent revoke'}. Running work stops at once and its data is erased.`,
  ].join('\n')
}

/** Returns the hexadecimal SHA-256 of a consent text, as stored in a token. */
export function digestOfConsentText(text: string): string {
  return digestOfText(text)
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
