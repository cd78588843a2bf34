/**
 * The table of everything in a data directory. Paths, repairs, backups, updates and erasure all follow it, so a new file needs a
 * row here, or in `STATE_FILES` if it is a state file. Afterwards run: npx node scripts/data-directory-reference.ts
 */
import { AGENT_LOG_FILE, AGENT_PROCESS_FILE, REPAIR_NEEDED_FILE, REPAIR_REQUESTED_FILE } from '@askee/client'
import { LOCK_HOST_FILE } from '@askee/core'
import {
  irreplaceable,
  replaceable,
  restriction,
  STATE_FILES,
  type StateFileName,
  type StoredFile,
} from './file-classes.ts'

export interface Treatment {
  /**
   * What a backup takes.
   * - `secrets`: an export of the long-lived keys, which does not depend on the device key
   * - `database`: a consistent snapshot of the database
   * - `sealed-files`: the folder's files that end in `.sealed`
   * - `own-blocks`: the blocks that this node's campaigns need. Those of other requesters may not be copied
   */
  readonly backup: 'secrets' | 'database' | 'sealed-files' | 'own-blocks' | 'none'
  /**
   * What an update copies for the trial of the new version.
   * - `rollback`: all of it, and a rollback restores it. Everything that `generations` covers must be restored together
   * - `trial`: all of it, but nothing is restored
   * - `key-check`: only the block store's file of that name, with which the trial verifies the key
   */
  readonly update: 'rollback' | 'trial' | 'key-check' | 'none'
  /**
   * - `node`: is erased with the data, and is set aside if the node was cloned
   * - `machine`: is erased with the data, but stays if the node was cloned
   * - `lock`: is in use during both operations, so only the lock's holder removes it
   * - `user`: is never erased or moved
   */
  readonly belongsTo: 'node' | 'machine' | 'lock' | 'user'
}

/** A file or folder at the top of the data directory. The class of a folder applies to its files. */
export interface DataEntry extends StoredFile, Treatment {
  readonly name: string
}

const LOCAL = { backup: 'none', update: 'none', belongsTo: 'node' } as const
const MACHINE = { ...LOCAL, belongsTo: 'machine' } as const
const LOCK = { ...LOCAL, belongsTo: 'lock' } as const
const MARKER = { ...LOCAL, update: 'trial' } as const
const MIGRATED = { ...LOCAL, update: 'rollback' } as const
const DATABASE = { ...MIGRATED, backup: 'database' } as const
const SEALED_FILES = { ...MIGRATED, backup: 'sealed-files' } as const
const BLOCKS = { ...LOCAL, backup: 'own-blocks', update: 'key-check' } as const

function row<const T extends Treatment>(name: string, treatment: T, stored: StoredFile): DataEntry & T {
  return { name, ...treatment, ...stored }
}

/** Each key is also that of the entry's path in `agentPaths`. */
export const DATA_ENTRIES = {
  keys: row('keys', { ...MIGRATED, backup: 'secrets' }, irreplaceable('identities and other keys')),
  keysDraft: row('keys.restoring', LOCAL, replaceable('keys that are being restored')),
  generations: row('generations', MIGRATED, irreplaceable('the list of each file’s newest version')),
  audit: row('audit.db', DATABASE, { class: 'audit', content: 'the audit log' }),
  witness: row('witness.db', DATABASE, {
    class: 'audit',
    content: 'checkpoints of other computers’ audit logs, and reports of copied identities',
  }),
  consents: row('consents.db', DATABASE, restriction('consents and revocations', 'suspend-consents')),
  journal: row(
    'compute.db',
    DATABASE,
    restriction('your project’s jobs, admission and blocks', 'close-admission'),
  ),
  ledger: row('credit.db', DATABASE, replaceable('credit and interrupted tasks')),
  trust: row(
    'trust.db',
    DATABASE,
    restriction('the reputation and exclusion of volunteers', 'close-admission'),
  ),
  personality: row(
    'personality.db',
    DATABASE,
    replaceable('the history with partners, and volunteers’ backups'),
  ),
  // Its files have their own classes, in `STATE_FILES`.
  remembered: row('remembered', SEALED_FILES, irreplaceable('rules, settings and other small state')),
  peers: row('peers', SEALED_FILES, replaceable('addresses of peers')),
  blocks: row('blocks', BLOCKS, replaceable('programs, inputs and checkpoints')),
  results: row('results', BLOCKS, replaceable('large results')),
  compiled: row('compiled', LOCAL, replaceable('compiled programs')),
  proofs: row('proofs', LOCAL, replaceable('the library and cache for proofs')),
  jobs: row('window-jobs', LOCAL, replaceable('files of the window’s jobs')),
  kept: row('kept', LOCAL, replaceable('full backups of other computers')),
  drill: row('drill', LOCAL, replaceable('a trial restore')),
  // Every start removes it, so no user's folder may have its name. A longer name would not leave space for its sockets.
  practice: row('.askee-try', LOCAL, replaceable('the temporary agents of the practice project')),
  setAside: row('set-aside', LOCAL, replaceable('damaged files and their report')),
  cloned: row('cloned', MACHINE, replaceable('the data of a computer that was cloned')),
  updates: row('updates', MACHINE, replaceable('downloaded updates and their metadata')),
  server: row('server', MACHINE, replaceable('the settings and certificates of askee serve')),
  log: row(AGENT_LOG_FILE, MACHINE, replaceable('warnings and errors')),
  olderLog: row('agent.log.1', MACHINE, replaceable('older warnings and errors')),
  options: row('agent-options.json', MACHINE, irreplaceable('the options that askee start has saved')),
  process: row(AGENT_PROCESS_FILE, MACHINE, replaceable('the id and state of the agent’s process')),
  runtime: row(
    'runtime.json',
    { ...MACHINE, update: 'trial' },
    replaceable('the state of the running agent'),
  ),
  ballast: row('ballast', MACHINE, replaceable('spare space for saving a decision on a full disk')),
  socket: row('control.sock', LOCAL, replaceable('the socket of the control API')),
  alone: row('alone', MARKER, replaceable('your confirmation that no standby runs')),
  unsure: row(
    'unsure',
    MARKER,
    replaceable('a marker: the agent waits to learn whether its standby took over'),
  ),
  repairNeeded: row(REPAIR_NEEDED_FILE, MARKER, replaceable('a marker: damage prevented the last start')),
  repairRequested: row(
    REPAIR_REQUESTED_FILE,
    MARKER,
    replaceable('a marker: the next start repairs the data'),
  ),
  lock: row('lock', LOCK, replaceable('the lock that a running agent holds')),
  lockHost: row(LOCK_HOST_FILE, LOCK, replaceable('the name of the computer that holds the lock')),
}

export type DataEntryKey = keyof typeof DATA_ENTRIES

/** The contents of the folder `keys`. */
export const KEY_ENTRIES = {
  deviceKey: 'device.key',
  passphraseKey: 'device.passphrase',
  secrets: 'secrets',
  storeKey: 'store.key',
  // Plaintext seeds of earlier versions.
  rawNodeKey: 'node.key',
  rawOwnerKey: 'owner.key',
} as const

/** An entry without a row may be the user's own, or a newer version's. A trial may need it, and nothing else touches it. */
const UNKNOWN: Treatment = { backup: 'none', update: 'trial', belongsTo: 'user' }
/** A failed update may leave a database of the newer version, which would not match the restored `generations`. */
const UNKNOWN_DATABASE: Treatment = { ...UNKNOWN, update: 'rollback' }

/** Suffixes of a temporary file that was not renamed yet, of a second copy, and of SQLite's auxiliary files. */
const AUXILIARY_SUFFIX = /(?:\.(?:next|tmp|copy))?(?:-(?:wal|shm|journal))?$/
const UNFINISHED_WRITE = /\.(?:tmp|next|partial|broken)$/

const ENTRIES_BY_NAME = new Map<string, DataEntry>(Object.values(DATA_ENTRIES).map((one) => [one.name, one]))

/** Returns the file to which a second copy or one of SQLite's auxiliary files belongs, or else the file itself. */
export function mainFileOf(file: string): string {
  return file.replace(/(-wal|-shm|-journal|\.copy)$/, '')
}

/** Returns the treatment of a name at the top of the data directory. Auxiliary files share that of their main file. */
export function treatmentOf(name: string): Treatment {
  const entry = ENTRIES_BY_NAME.get(name.replace(AUXILIARY_SUFFIX, ''))
  const main = mainFileOf(name)
  if (entry === undefined) return /.\.db(?:-wal|-shm|-journal)?$/.test(name) ? UNKNOWN_DATABASE : UNKNOWN
  return UNFINISHED_WRITE.test(main) ? { ...LOCAL, belongsTo: entry.belongsTo } : entry
}

/** The keys of the entries that a backup takes in the way `T`. */
export type BackedUpAs<T extends Treatment['backup']> = {
  [Key in DataEntryKey]: (typeof DATA_ENTRIES)[Key]['backup'] extends T ? Key : never
}[DataEntryKey]

export function listBackedUpAs<T extends Treatment['backup']>(backup: T): BackedUpAs<T>[] {
  const keys = Object.keys(DATA_ENTRIES) as DataEntryKey[]
  return keys.filter((key): key is BackedUpAs<T> => DATA_ENTRIES[key].backup === backup)
}

/**
 * Returns the class of a file or folder, or undefined if the table does not know it.
 * @param file a path within the data directory, with forward slashes
 */
export function classifyFile(file: string): StoredFile | undefined {
  const main = mainFileOf(file)
  const [top = '', ...rest] = main.split('/')
  const entry = ENTRIES_BY_NAME.get(top.replace(AUXILIARY_SUFFIX, ''))
  if (entry === undefined) return undefined
  if (UNFINISHED_WRITE.test(main)) return replaceable('an unfinished write')
  const inner = rest.join('/')
  if (inner !== '' && entry === DATA_ENTRIES.keys)
    return isKeyEntry(inner) ? irreplaceable('a key') : undefined
  if (inner === '' || entry !== DATA_ENTRIES.remembered) return entry
  const name = /^(.+)\.sealed$/.exec(inner)?.[1] ?? ''
  return Object.hasOwn(STATE_FILES, name) ? STATE_FILES[name as StateFileName] : undefined
}

function isKeyEntry(path: string): boolean {
  return Object.values<string>(KEY_ENTRIES).includes(path) || /^secrets\/[^/]+\.secret$/.test(path)
}
