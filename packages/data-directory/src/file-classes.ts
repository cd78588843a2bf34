/** The class of every file in a data directory, which decides what happens when the file is damaged, missing or rolled back. */

/**
 * - `restriction`: limits what others may do. Its loss restricts more, and the owner is notified
 * - `irreplaceable`: has a second copy
 * - `audit`: its loss is recorded in the audit log and announced to the witnesses
 * - `replaceable`: is rebuilt, fetched again or no longer needed
 */
export type FileClass = 'restriction' | 'irreplaceable' | 'audit' | 'replaceable'

export interface StoredFile {
  readonly class: FileClass
  /** What the file holds, for messages to its owner. */
  readonly content: string
  /**
   * What replaces a restriction that is lost.
   * - `stop-work`: no task runs until a repair, which pauses work
   * - `turn-off`: the file's reader applies its strictest setting
   */
  readonly fallback?: 'stop-work' | 'turn-off' | 'suspend-consents' | 'close-admission'
}

function restriction(content: string, fallback: NonNullable<StoredFile['fallback']>): StoredFile {
  return { class: 'restriction', content, fallback }
}

function irreplaceable(content: string): StoredFile {
  return { class: 'irreplaceable', content }
}

function replaceable(content: string): StoredFile {
  return { class: 'replaceable', content }
}

/** The files `remembered/NAME.sealed`. All but the replaceable ones have a second copy and a recorded digest. */
export const STATE_FILES = {
  rules: restriction('your rules', 'stop-work'),
  'rule-switches': restriction('the switches of your rules', 'stop-work'),
  traffic: restriction('the traffic that counts against your cap', 'stop-work'),
  fleet: restriction('the membership of a fleet', 'stop-work'),
  'fleet-past': restriction('the fleet’s consents that you ended', 'stop-work'),
  'fleet-alert': restriction('the fleet’s alert', 'stop-work'),
  governor: restriction('whether work is paused', 'turn-off'),
  inbox: restriction('the inbox and its blocked senders', 'turn-off'),
  invitations: restriction('open invitations', 'turn-off'),
  fragments: restriction('whether fragments are exchanged', 'turn-off'),
  keeping: restriction('whose backups are stored here', 'turn-off'),
  updates: restriction('whether to check for updates', 'turn-off'),
  standby: restriction('the standby’s lease', 'turn-off'),
  domains: restriction('the watched domains', 'turn-off'),
  relay: restriction('the relay and STUN server', 'turn-off'),
  'machine-name': restriction('the name that projects see', 'turn-off'),
  'audit-logs': irreplaceable('the names of the audit logs'),
  backups: irreplaceable('the places of your backups'),
  contributions: irreplaceable('your totals for each project'),
  habits: irreplaceable('the traits from before a recovery code was replaced'),
  'lasting-fragment': irreplaceable('whether your recovery code is in use'),
  project: irreplaceable('your project’s profile and news'),
  recovery: irreplaceable('the progress of a personality’s recovery'),
  'recovery-terms': irreplaceable('whether this computer runs a project'),
  'replaced-codes': irreplaceable('the projects that must learn of a replaced recovery code'),
  telemetry: irreplaceable('the monitored sources'),
  activity: replaceable('the chart of recent activity'),
  clock: irreplaceable('the last known time'),
  'dismissed-expiries': replaceable('dismissed reminders'),
  'dismissed-warnings': replaceable('dismissed warnings about volunteers'),
  'held-fragments': replaceable('the recovery fragments of other computers'),
  'key-use': replaceable('statistics of key use'),
  partners: replaceable('the partners’ usual behavior'),
  'project-cache': replaceable('the projects’ profiles and news'),
  signals: replaceable('last week’s use of this computer'),
  'telemetry-baselines': replaceable('the monitored sources’ usual behavior'),
  throughput: replaceable('the speed of jobs'),
} as const satisfies Record<string, StoredFile>

export type StateFileName = keyof typeof STATE_FILES

export const DATABASE_FILES: Readonly<Record<string, StoredFile>> = {
  'audit.db': { class: 'audit', content: 'the audit log' },
  'witness.db': { class: 'audit', content: 'checkpoints of other nodes’ audit logs' },
  'consents.db': restriction('consents and revocations', 'suspend-consents'),
  'compute.db': restriction('your project’s jobs, admission and blocks', 'close-admission'),
  'trust.db': restriction('the reputation and exclusion of volunteers', 'close-admission'),
  'credit.db': replaceable('credit and interrupted tasks'),
  'personality.db': replaceable('the history with partners, and volunteers’ recovery fragments'),
}

/** The first pattern that matches a path applies. */
const OTHER_FILES: readonly (readonly [RegExp, StoredFile])[] = [
  [/^set-aside\//, replaceable('damaged files and their report')],
  [/^cloned\//, replaceable('the data of a node that was cloned')],
  [/^(blocks|results)\/.*\.part$/, replaceable('a partial transfer')],
  [/\.(tmp|next|partial|broken)$|^keys\.restoring\//, replaceable('an unfinished write')],
  [/^generations$/, irreplaceable('the record of each file’s newest version')],
  [
    /^keys\/(device\.passphrase|(device|store|node|owner)\.key|secrets\/[^/]+\.secret)$/,
    irreplaceable('a key'),
  ],
  [/^blocks\//, replaceable('programs, inputs and checkpoints')],
  [/^results\//, replaceable('large results')],
  [/^(compiled|proofs)\//, replaceable('compiled programs and proofs')],
  [/^peers\//, replaceable('addresses of peers')],
  [/^window-jobs\//, replaceable('files of the window’s jobs')],
  [/^kept\//, replaceable('backups of other nodes')],
  [/^drill\//, replaceable('a trial restore')],
  [/^updates\//, replaceable('downloaded updates and their metadata')],
  [/^\.askee-try\//, replaceable('the temporary agents of the practice project')],
  [/^server\//, replaceable('the settings and certificates of askee serve')],
  [
    /^(lock|lock-host|alone|unsure|repair-(needed|requested)|runtime\.json|agent\.log|control\.sock)$/,
    replaceable('the state of the running agent'),
  ],
]

/** Returns the file to which a second copy or one of SQLite's auxiliary files belongs, or else the file itself. */
export function mainFileOf(file: string): string {
  return file.replace(/(-wal|-shm|-journal|\.copy)$/, '')
}

/** @param file a path within the data directory, with forward slashes */
export function classifyFile(file: string): StoredFile | undefined {
  const main = mainFileOf(file)
  const name = /^remembered\/(.+)\.sealed$/.exec(main)?.[1] ?? ''
  if (Object.hasOwn(STATE_FILES, name)) return STATE_FILES[name as StateFileName]
  if (Object.hasOwn(DATABASE_FILES, main)) return DATABASE_FILES[main]
  return OTHER_FILES.find(([pattern]) => pattern.test(main))?.[1]
}
