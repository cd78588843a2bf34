/** The classes that decide what happens when a file is damaged, missing or rolled back, and those of the state files. */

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

export function restriction(content: string, fallback: NonNullable<StoredFile['fallback']>): StoredFile {
  return { class: 'restriction', content, fallback }
}

export function irreplaceable(content: string): StoredFile {
  return { class: 'irreplaceable', content }
}

export function replaceable(content: string): StoredFile {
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
  'credit-names': irreplaceable('the names under which projects may thank you'),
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
  'held-fragments': replaceable('the backups of other volunteers'),
  'key-use': replaceable('statistics of key use'),
  'metered-modules': replaceable('the list of programs that are prepared for checking results'),
  'signed-codes': replaceable(
    "when announcements, the inbox's code, invitation files and requested certificates expire",
  ),
  'suspicion-reports': replaceable("volunteers' reports that the project's key may be stolen"),
  'pairing-name': replaceable('the name that you last gave this computer when pairing it'),
  partners: replaceable('the partners’ usual behavior'),
  'project-cache': replaceable('the projects’ profiles and news'),
  signals: replaceable('last week’s use of this computer'),
  'telemetry-baselines': replaceable('the monitored sources’ usual behavior'),
  throughput: replaceable('the speed of jobs'),
} as const satisfies Record<string, StoredFile>

export type StateFileName = keyof typeof STATE_FILES
