/** The consent text of formats 3 and 4. A consent stored only its digest. */
import { digestOf, fromBase64, fromUtf8, orUndefined, utf8 } from '@askee/core'
import { HOUR } from '@askee/core/units'

export interface Terms {
  readonly purposes: readonly string[]
  readonly data: readonly (keyof typeof DATA)[]
  readonly lifetime: number
  readonly maxRenewals: number
  readonly permissions: {
    readonly resources: Record<'cpuPercentMax' | 'ramMbMax' | 'storageGbMax' | 'bandwidthMbpsMax', number>
    readonly tasks: { kinds: (keyof typeof KINDS)[]; minReputation: number; maxDurationHours: number }
    readonly monitoring: { resourceMonitoring: boolean }
  }
}

/** The payload of a signed manifest. `iss` is its author, and `aud` the requester. */
interface Manifest {
  readonly iss: string
  readonly aud: string
  readonly name?: string
  readonly domain?: string
  readonly max_renewals: number
}

/** What else the text depended on. The number of CPUs was left to the rules only in format 4. */
const CONDITIONS = ['isContained', 'isCpuLimited', 'isDomainConfirmed', 'leavesCpusToRules'] as const
type Conditions = ReadonlySet<(typeof CONDITIONS)[number]>

const KINDS = {
  'ml-training': 'training of machine-learning models',
  'data-processing': 'processing of data sets',
  'scientific-compute': 'scientific computation',
}
const DATA = {
  task: 'non-personal programs, inputs and results',
  machine: 'facts about this computer (engine, slots, memory)',
  personal: 'DATA ABOUT PERSONS',
}
const UNITS = { days: 24 * HOUR, h: HOUR, min: 60_000, s: 1000, ms: 1 }

/** Renders each text that the user may have seen, and compares its digest. None matches after a narrowing renewal. */
export function isTextOfFormat3Or4(digest: string, terms: Terms, signedManifest: string): boolean {
  const payload = (signedManifest.split('.')[1] ?? '').replaceAll('-', '+').replaceAll('_', '/')
  const padded = payload.padEnd(4 * Math.ceil(payload.length / 4), '=')
  const manifest: Manifest | undefined = orUndefined(() => JSON.parse(fromUtf8(fromBase64(padded))))
  if (manifest === undefined) return false
  // Each renewal has lowered the stored number.
  for (let maxRenewals = terms.maxRenewals; maxRenewals <= manifest.max_renewals; maxRenewals++)
    for (let bits = 0; bits < 2 ** CONDITIONS.length; bits++) {
      const conditions = new Set(CONDITIONS.filter((_, i) => bits & (1 << i)))
      const shown = { ...terms, maxRenewals }
      const text = `${summarize(manifest, shown, conditions)}\n\n${listDetails(manifest, shown, conditions)}`
      if (digestOf(utf8(text)) === digest) return true
    }
  return false
}

function summarize({ iss, aud, name, domain }: Manifest, terms: Terms, conditions: Conditions): string {
  const { cpuPercentMax, ramMbMax, storageGbMax } = terms.permissions.resources
  const quote = (text: string): string => `"${oneLine(text).replaceAll('"', "'")}"`
  const who =
    iss === aud && name !== undefined
      ? `${quote(name)} (a name that nobody checked)`
      : `Node ${aud.slice(0, 8)}…${aud.slice(-6)}`
  const isConfirmed = iss === aud && domain !== undefined && conditions.has('isDomainConfirmed')
  const home = isConfirmed ? ` of ${domain} (confirmed by its website)` : ''
  const limited =
    cpuPercentMax === 100 && conditions.has('leavesCpusToRules')
      ? 'as many processors as your rules allow'
      : `up to ${cpuPercentMax} % of the processor`
  const share = conditions.has('isCpuLimited') ? limited : 'all the processor time that your programs leave'
  const files = conditions.has('isContained')
    ? 'It cannot see your files.'
    : 'Only the JavaScript engine keeps it from your files: agree only if you trust the requester.'
  return `${who}${home} asks to use this computer for: ${terms.purposes.map(quote).join(', ')}.
For ${span(terms.lifetime)} it may use ${share}, ${ramMbMax} MiB of memory a task and ${storageGbMax} GB of disk.${terms.data.includes('personal') ? ' The work is about persons.' : ''}
${files} Others learn your internet address. You can end it at any time.
The requester may tell others how reliably this computer works.`
}

function listDetails({ iss, aud, name, domain }: Manifest, terms: Terms, conditions: Conditions): string {
  const { resources, tasks, monitoring } = terms.permissions
  const called = name === undefined ? 'gives no name' : `calls itself "${oneLine(name)}"`
  const home = domain === undefined ? 'names no domain' : `says that ${domain} is its own`
  const signer =
    iss === aud
      ? `signed these terms with that key; ${called} and ${home}. The signature proves neither name nor domain`
      : 'these terms were written on this machine, not signed by the requester: compare its id with one you trust'
  const lifetime = span(terms.lifetime)
  const times = terms.maxRenewals === 1 ? 'once,' : `${terms.maxRenewals} times, each time`
  const processor = conditions.has('isCpuLimited')
    ? 'of one processor for each task; tasks give way to your programs'
    : '(recorded, but not enforced on this machine: tasks use the processor time that your programs leave)'
  const place = conditions.has('isContained')
    ? 'in a sandbox of the operating system, without access to your files or the network.'
    : 'in a process of its own. On this machine only the JavaScript engine keeps it from your files and the network: allow this only to people you trust.'
  return `Who asks:       node ${aud}
                (${signer})
What for:       ${terms.purposes.map(oneLine).join('; ')}
                (the requester's word; not checked. Work that names another purpose is refused)
Kinds of work:  ${tasks.kinds.map((kind) => KINDS[kind]).join('; ')}
Data:           ${terms.data.map((item) => DATA[item]).join('; ') || 'nothing is named'}
Until when:     ${lifetime} from the grant${terms.maxRenewals === 0 ? '' : `; you can renew it ${times} for ${lifetime} at most`}
Work from:      this requester only, ${tasks.minReputation === 0 ? 'whatever its reputation' : `while its reputation here is at least ${tasks.minReputation} of 1`}
Each task:      at most ${span(tasks.maxDurationHours * HOUR)} of processor time and ${resources.ramMbMax} MiB of memory
                (the engine that compiles and runs it takes extra memory, more for a larger program)
                (it is saved on disk, and resumes after a pause or a restart)
Processor:      up to ${resources.cpuPercentMax} % ${processor}
Storage:        up to ${resources.storageGbMax} GB on disk for its programs, inputs, results, saved tasks and compiled code; more is refused
                (logs are not counted; the agent also has its own limit for all consents together)
Network:        up to ${resources.bandwidthMbpsMax} Mbit/s to and from that node together, in bursts of 1.25 MiB or a tenth of a second; more waits
                (shared files may also travel to and from its other volunteers, within this limit)
                (the upkeep of the mesh is not counted: connections, keys, news and records of others)
While you work: tasks give way to you; Askee measures the load of the machine${monitoring.resourceMonitoring ? '' : ' for that alone'}; it logs what it does
What leaves:    results and saved states of the tasks, how much work they took, and this consent. No files of yours.
Others learn:   the IP address of this machine, and that it takes part.
Where it runs:  ${place}
Ending it:      at any time, with one command: askee consent revoke. Running work stops at once and its data is erased.`
}

function oneLine(text: string): string {
  return text.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, '�')
}

function span(milliseconds: number): string {
  const parts: string[] = []
  let rest = Math.round(milliseconds)
  for (const [unit, length] of Object.entries(UNITS)) {
    const count = unit === 'days' && rest < 2 * length ? 0 : Math.floor(rest / length)
    if (count > 0) parts.push(`${count} ${unit}`)
    rest -= count * length
  }
  return parts.join(' ') || '0 s'
}
