import {
  AskeeError,
  digestOf,
  encode,
  errorText,
  type Milliseconds,
  type NodeId,
  SerialQueue,
  type Startable,
  type Timestamp,
} from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import { z } from 'zod'
import {
  isPostdated,
  LASTING_FRAGMENT_COPIES,
  LASTING_FRAGMENT_LIFETIME,
  LastingFragmentClient,
  type LastingFragmentMesh,
} from '../fragments/index.ts'
import {
  EMPTY_BACKUP,
  type LocalState,
  mergeLocalState,
  mergeVersions,
  type PublishedVersion,
  seeRules,
} from './backup.ts'
import {
  type Backup,
  backupSchema,
  deriveInterimSeed,
  deriveLastingKeys,
  type LastingContent,
} from './content.ts'
import { readSlot, type Slot } from './slot.ts'

const POLL_INTERVAL: Milliseconds = 5000
const REFRESH_PERIOD: Milliseconds = 24 * HOUR
/** The first delay after a publication that found too few holders. It doubles up to the maximum. */
const MIN_RETRY_DELAY: Milliseconds = MINUTE
const MAX_RETRY_DELAY: Milliseconds = 6 * HOUR

const MAX_FORMER_HOLDERS = 32

const stateSchema = z.object({
  enabled: z.boolean(),
  holders: z.array(z.string().transform((id) => id as NodeId)),
  /** The holders while another computer publishes, which may be a thief's. */
  formerHolders: z.array(z.string().transform((id) => id as NodeId)),
  at: z.number().nullable(),
  fingerprint: z.string().nullable(),
  /** All that was published or found, so that it outlasts both the holders' absence and a loss of other files. */
  backup: backupSchema.optional(),
  seenRules: z.object({ digest: z.string(), isDefault: z.boolean() }).nullable(),
  /** Until then an earlier version may exist that this node has not seen. It publishes at the interim address meanwhile. */
  unseenUntil: z.number(),
  /** Versions up to this time were withdrawn by the user. */
  withdrawnAt: z.number(),
  /** The addresses in the last recovery code that was shown, or null if they are unknown. */
  codeAddresses: z.array(z.string()).nullable(),
})
type State = z.output<typeof stateSchema>
const UNPUBLISHED = { holders: [], at: null, fingerprint: null }
const INITIAL: State = {
  enabled: false,
  ...UNPUBLISHED,
  formerHolders: [],
  seenRules: null,
  unseenUntil: 0,
  withdrawnAt: 0,
  codeAddresses: [],
}

type Header = Pick<LastingContent, 'node' | 'consentedAt' | 'name' | 'life'>

export interface LastingPublisherComponents extends NodeContext {
  readonly mesh: LastingFragmentMesh
  readonly seed: () => Uint8Array
  /** Null withdraws an earlier version, and undefined leaves it as it is. */
  readonly header: () => Header | null | undefined
  readonly local: () => LocalState
  /** The nodes that are asked to hold a copy in addition to the closest ones. */
  readonly preferredHolders: () => readonly NodeId[]
}

export interface LastingPublication extends Pick<State, 'enabled' | 'holders' | 'at' | 'codeAddresses'> {
  readonly upToDate: boolean
  /** The nodes that the last attempt considered as holders. */
  readonly asked: readonly NodeId[] | undefined
  /** Whether a computer with a later consent publishes for this personality. */
  readonly isSuperseded: boolean
}

/** Once enabled, keeps this node's lasting fragment up to date at its holders, merged with the versions that they have. */
export interface LastingPublisher extends Startable {
  view(): LastingPublication
  enable(): void
  recordCode(addresses: readonly string[]): void
  publish(): Promise<void>
  /** Disables publishing. @throws AskeeError `personality/not-withdrawn`; the withdrawal is then retried */
  withdraw(): Promise<void>
  /** What this node would publish. */
  backup(): Backup
  /**
   * Merges the versions that a restore has found, and enables publishing.
   * @param apply restores the merged backup on this computer
   */
  adopt(
    found: {
      readonly versions: readonly PublishedVersion[]
      readonly isComplete: boolean
      readonly isOwn: boolean
    },
    apply: (backup: Backup) => void,
  ): Backup
  /** The nodes that may have a version, whichever computer has published it. */
  knownHolders(): NodeId[]
  /** Starts again after the seed has changed, with only this computer's state: a thief may have written the rest. */
  restart(): void
  /** Runs a change of the seed between two publications. */
  exclusively<T>(change: () => Promise<T>): Promise<T>
}

export function createLastingPublisher(components: LastingPublisherComponents): LastingPublisher {
  const { mesh, seed, local, preferredHolders, clock, timers, random, logger } = components
  const file = openStateFile(components, 'lasting-fragment', stateSchema)
  let client = new LastingFragmentClient(mesh, clock, timers)
  const queue = new SerialQueue()
  const stopping = new AbortController()
  const { signal } = stopping
  const now = (): Timestamp => Math.floor(clock.now())
  let state = readState()
  let attempt: { fingerprint: string | null; delay: Milliseconds; retryAt: Milliseconds } | undefined
  let outcome: Pick<LastingPublication, 'asked' | 'isSuperseded'> = { asked: undefined, isSuperseded: false }
  let stopPolling = (): void => {}

  const header = (): Header | null | undefined => (state.enabled ? components.header() : null)
  const compose = (backup = state.backup ?? EMPTY_BACKUP): Backup =>
    mergeLocalState(backup, state.seenRules, local(), now())

  const knownHolders = (): NodeId[] => [...new Set([...state.holders, ...state.formerHolders])]

  function readState(): State {
    const stored = file.read() ?? INITIAL
    // A lost file had the published content.
    return stored === 'damaged' ? { ...INITIAL, unseenUntil: now() + LASTING_FRAGMENT_LIFETIME } : stored
  }

  function save(change: Partial<State>): void {
    state = { ...state, ...change }
    file.write(state)
  }

  /** Covers what is published at once. The history of known partners waits for the daily refresh. */
  function fingerprintOf(head: Header | null = null, backup?: Backup): string | null {
    if (head === null) return null
    const { projects, removed, rules, relationships } = backup ?? compose()
    return digestOf(encode([head, projects, removed, rules, relationships.partners.length]))
  }

  /** Publishes the present content, or a withdrawal. */
  async function synchronize(): Promise<void> {
    const head = header()
    if (signal.aborted || head === undefined || (head === null && state.at === null)) return
    const before = fingerprintOf(head)
    const delay =
      attempt?.fingerprint === before ? Math.min(2 * attempt.delay, MAX_RETRY_DELAY) : MIN_RETRY_DELAY
    attempt = { fingerprint: before, delay, retryAt: clock.monotonic() + delay }

    const options = { client, preferred: preferredHolders(), formerHolders: state.holders, now, signal }
    const read = (from: Uint8Array): Promise<Slot> => readSlot(deriveLastingKeys(from, random), options)
    const [main, interim] = await Promise.all([
      read(seed()),
      head === null || state.unseenUntil > 0 ? read(deriveInterimSeed(seed())) : undefined,
    ])
    if (signal.aborted) return
    const versions = [...main.versions, ...(interim?.versions ?? [])].filter(
      ({ at }) => at > state.withdrawnAt,
    )
    const newest = versions.toSorted((a, b) => b.at - a.at)[0]?.content
    const isSuperseded =
      newest !== undefined &&
      newest.node !== mesh.self &&
      newest.consentedAt > (head?.consentedAt ?? 0) &&
      !isPostdated(newest.consentedAt, now())
    const target = interim && !main.isFound && now() < state.unseenUntil ? interim : main
    outcome = { asked: target.asked, isSuperseded }
    if (isSuperseded) {
      const known = new Set([...knownHolders(), ...main.holders, ...(interim?.holders ?? [])])
      return save({ ...UNPUBLISHED, formerHolders: [...known].slice(0, MAX_FORMER_HOLDERS) })
    }

    // Stored first, because the new version replaces those that were just read.
    const backup = compose(mergeVersions(state.backup ?? EMPTY_BACKUP, versions))
    save({ backup, seenRules: seeRules(local()) })
    const holders = await target.replace(head && { ...head, ...backup })
    if (holders.length === 0) return
    if (target === main && interim?.versions.length) await interim.replace(null)
    if (head === null)
      return save({
        ...UNPUBLISHED,
        ...(!state.enabled && { backup: EMPTY_BACKUP, seenRules: null, withdrawnAt: now() }),
      })
    const fingerprint = fingerprintOf(head, backup)
    attempt = { ...attempt, fingerprint }
    save({ holders, formerHolders: [], at: now(), fingerprint, ...(target === main && { unseenUntil: 0 }) })
  }

  /** Also asks the peers that lacked the protocol, because they may only have been starting. */
  function synchronizeForUser(): Promise<void> {
    client = new LastingFragmentClient(mesh, clock, timers)
    return queue.run(synchronize)
  }

  function isDue(): boolean {
    const fingerprint = fingerprintOf(header())
    if (attempt?.fingerprint === fingerprint && clock.monotonic() < attempt.retryAt) return false
    if (fingerprint !== state.fingerprint) return true
    if (state.at === null) return false
    const isOld = Math.abs(clock.now() - state.at) > REFRESH_PERIOD
    return isOld || state.unseenUntil > 0 || state.holders.length < LASTING_FRAGMENT_COPIES
  }

  function poll(): void {
    queue
      .run(() => (!signal.aborted && isDue() && mesh.peers().length > 0 ? synchronize() : undefined))
      .catch((error: unknown) => logger.warn({ error: errorText(error) }, 'the backup was not published'))
  }

  function restart(change: Partial<State>): void {
    attempt = undefined
    outcome = { asked: undefined, isSuperseded: false }
    save({ ...INITIAL, enabled: true, ...change })
  }

  return {
    view() {
      const { enabled, holders, at, fingerprint, codeAddresses } = state
      const upToDate = fingerprint !== null && fingerprint === fingerprintOf(header())
      return { enabled, holders, at, codeAddresses, upToDate, ...outcome }
    },
    enable() {
      if (!state.enabled) save({ enabled: true })
    },
    recordCode: (addresses) => save({ codeAddresses: [...addresses] }),
    publish: synchronizeForUser,
    async withdraw() {
      if (state.enabled) save({ enabled: false })
      await synchronizeForUser()
      if (state.at === null) return
      throw new AskeeError(
        'personality/not-withdrawn',
        'no holder of your encrypted backup could be reached. It expires within 35 days',
      )
    },
    backup: () => compose(),
    adopt({ versions, isComplete, isOwn }, apply) {
      const merged = mergeVersions(isOwn ? compose() : EMPTY_BACKUP, versions)
      // The saved rules stay in the backup until the user changes those of this computer.
      const keepsRules = merged.rules !== null
      const backup = mergeLocalState(merged, keepsRules ? seeRules(local()) : null, local(), now())
      apply({ ...backup, rules: merged.rules })
      const adopted = { backup, seenRules: seeRules(local()) }
      if (isOwn) save({ enabled: true, ...adopted })
      else restart({ ...adopted, unseenUntil: isComplete ? 0 : now() + LASTING_FRAGMENT_LIFETIME })
      return backup
    },
    knownHolders,
    restart: () => restart({ backup: EMPTY_BACKUP }),
    exclusively: (change) => queue.run(change),
    async start() {
      stopPolling = timers.every(POLL_INTERVAL, poll)
    },
    async stop() {
      stopPolling()
      stopping.abort()
      await queue.settled()
    },
  }
}
