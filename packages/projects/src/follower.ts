import type { ConsentEntry, ConsentRegistry } from '@askee/consent'
import {
  type Clock,
  errorCode,
  errorText,
  type Logger,
  limitDutyCycle,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timers,
} from '@askee/core'
import { HOUR, MINUTE, SECOND } from '@askee/core/units'
import type { Profile } from './content.ts'
import type { Contributions } from './contributions.ts'
import type { Vote } from './rating.ts'
import type { ProjectReader } from './reader.ts'

/** How often the state is saved, and the initial delay between polls while a job's end is awaited. The delay doubles. */
const TICK = MINUTE
const MAX_POLL_DELAY = HOUR
/** How long a user waits for a project. */
const INTERACTIVE_TIMEOUT = 8 * SECOND
/** For a live display, the pause between polls is this share of the time since the last task or verdict, within these limits. */
const LIVE_PAUSE = { share: 0.25, min: 3 * SECOND, max: 30 * SECOND }
/** The pause for a project that names no interval, because it has not admitted this computer. */
const DEFAULT_INTERVAL = 15 * SECOND
/** How long a live display follows a job after this computer's last task or verdict. */
const LIVE_PERIOD = 10 * MINUTE

export interface ProjectFollowerComponents {
  readonly mesh: Pick<Mesh, 'isConnected' | 'dial'>
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly consents: Pick<ConsentRegistry, 'list'>
  readonly reader: ProjectReader
  readonly contributions: Contributions
  /** The projects for which this computer has unfinished tasks. */
  readonly busyProjects: () => ReadonlySet<NodeId>
}

export interface ProfileLookup {
  readonly profile: Profile | null
  readonly missing: 'none' | 'not-asked' | 'unreachable' | null
}

/** The volunteer's side: decides when a project is asked for its profile, news and progress. */
export class ProjectFollower implements Startable {
  readonly #components: ProjectFollowerComponents
  readonly #polls = new Map<NodeId, { last: Milliseconds; delay: Milliseconds }>()
  readonly #pending = new Map<NodeId, Promise<void>>()
  /** When this computer last began a job, finished a task or received a verdict. */
  readonly #activeAt = new Map<NodeId, Milliseconds>()
  readonly #intervals = new Map<NodeId, Milliseconds>()
  #abort = new AbortController()
  #stopTicking = (): void => {}

  constructor(components: ProjectFollowerComponents) {
    this.#components = components
  }

  async start(): Promise<void> {
    this.#abort = new AbortController()
    const save = limitDutyCycle(this.#components.clock, () => this.#save())
    this.#stopTicking = this.#components.timers.every(TICK, () => {
      save()
      this.#tick()
    })
  }

  async stop(): Promise<void> {
    this.#stopTicking()
    this.#abort.abort()
    await Promise.all(this.#pending.values())
    this.#save()
  }

  addTask(completed: { requester: NodeId; campaign: string; task: number; purpose: string }): void {
    const { requester, campaign, task, purpose } = completed
    this.#components.contributions.addTask(requester, campaign, task, purpose)
    const poll = this.#polls.get(requester)
    if (poll !== undefined) poll.delay = TICK / 2
    this.#activeAt.set(requester, this.#components.clock.monotonic())
  }

  addVerdict({ requester, ...vote }: Omit<Vote, 'others'> & { requester: NodeId }): void {
    this.#components.contributions.addVerdict(requester, vote)
    this.#activeAt.set(requester, this.#components.clock.monotonic())
  }

  /**
   * Polls, for a live display, the projects whose jobs may have advanced. It does not wait for their responses.
   * @param unsettled this computer's tasks that are running or await a verdict
   * @returns for each such project, the time after which the display should call again
   */
  watch(
    unsettled: readonly { requester: NodeId; campaign: string; purpose: string }[],
  ): Map<NodeId, Milliseconds> {
    const { clock, contributions } = this.#components
    const now = clock.monotonic()
    for (const { requester, campaign, purpose } of unsettled)
      if (contributions.addJob(requester, campaign, purpose)) this.#activeAt.set(requester, now)
    const busy = new Set(unsettled.map(({ requester }) => requester))
    const staleIn = new Map<NodeId, Milliseconds>()
    for (const consent of this.#liveConsents()) {
      const { requester } = consent.manifest
      const { last = Number.NEGATIVE_INFINITY, delay = TICK } = this.#polls.get(requester) ?? {}
      const activeAt = this.#activeAt.get(requester) ?? Number.NEGATIVE_INFINITY
      const isOpen = activeAt >= last || contributions.openCampaigns(requester).length > 0
      const pause = Math.min(LIVE_PAUSE.max, LIVE_PAUSE.share * (now - activeAt))
      if (busy.has(requester) || (isOpen && now - activeAt < LIVE_PERIOD)) {
        staleIn.set(requester, Math.max(SECOND, pause))
        if (now - last >= Math.max(LIVE_PAUSE.min, pause, this.#intervals.get(requester) ?? 0))
          void this.#poll(consent, delay)
      }
      if (this.#pending.has(requester)) staleIn.set(requester, SECOND)
    }
    return staleIn
  }

  /** Asks all projects with a live consent now. */
  refresh(): Promise<void> {
    return this.#withinTimeout(Promise.all(this.#liveConsents().map((consent) => this.#poll(consent))))
  }

  /**
   * Returns the profile for an invitation or a consent. Without a live consent, no new connection is made unless the user allows
   * it, because that would reveal this computer's address.
   * @param peers the addresses in the invitation
   */
  async profile(
    consent: ConsentEntry,
    peers: readonly string[],
    mayConnect: boolean,
  ): Promise<ProfileLookup> {
    const { mesh, reader } = this.#components
    const { requester, id } = consent.manifest
    const { signal } = this.#abort
    let missing: ProfileLookup['missing'] = 'not-asked'
    const ask = async (): Promise<void> => {
      missing = 'unreachable'
      for (const address of peers)
        if (!mesh.isConnected(requester)) await mesh.dial(address, signal).catch(() => undefined)
      await reader.fetch(requester, { invitation: id, campaigns: [] }, signal).then(
        () => (missing = 'none'),
        (error: unknown) => {
          if (['mesh/unsupported-protocol', 'mesh/refused'].includes(errorCode(error) ?? '')) missing = 'none'
        },
      )
    }
    if (mayConnect || consent.live || mesh.isConnected(requester)) await this.#withinTimeout(ask())
    const { profile } = reader.get(requester)
    return { profile, missing: profile === null ? missing : null }
  }

  #liveConsents(): ConsentEntry[] {
    return this.#components.consents.list().filter(({ live }) => live)
  }

  #tick(): void {
    const { clock, busyProjects } = this.#components
    const busy = busyProjects()
    for (const consent of this.#liveConsents()) {
      const { requester } = consent.manifest
      const { last = Number.NEGATIVE_INFINITY, delay = 0 } = this.#polls.get(requester) ?? {}
      // A job cannot end while this computer works on it, and a large project should not be polled by all volunteers.
      if (clock.monotonic() - last >= (busy.has(requester) ? MAX_POLL_DELAY : delay)) void this.#poll(consent)
    }
  }

  /** @param nextDelay the delay until the next poll in the background. Default: twice the last one */
  #poll({ manifest: { requester, id } }: ConsentEntry, nextDelay?: Milliseconds): Promise<void> {
    const { clock, logger, reader, contributions } = this.#components
    const pending = this.#pending.get(requester)
    if (pending !== undefined) return pending
    const delay = nextDelay ?? Math.min(MAX_POLL_DELAY, 2 * (this.#polls.get(requester)?.delay ?? TICK / 2))
    this.#polls.set(requester, { last: clock.monotonic(), delay })
    const campaigns = contributions.openCampaigns(requester)
    const polling = reader
      .fetch(requester, { invitation: id, campaigns }, this.#abort.signal)
      .then(({ jobs, volunteer }) => {
        contributions.recordProgress(requester, campaigns, jobs)
        contributions.recordReport(requester, volunteer)
        this.#intervals.set(requester, volunteer?.interval ?? DEFAULT_INTERVAL)
      })
      .catch((error: unknown) =>
        logger.debug({ requester, error: errorText(error) }, 'no news from a project'),
      )
      .finally(() => this.#pending.delete(requester))
    this.#pending.set(requester, polling)
    return polling
  }

  /** Waits for `work`, which continues after the timeout. */
  async #withinTimeout(work: Promise<unknown>): Promise<void> {
    const timeout = Promise.withResolvers<void>()
    const cancel = this.#components.timers.after(INTERACTIVE_TIMEOUT, timeout.resolve)
    await Promise.race([work, timeout.promise]).finally(cancel)
  }

  #save(): void {
    const { logger, reader, contributions } = this.#components
    try {
      contributions.save()
      reader.save()
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the totals and news of projects could not be saved')
    }
  }
}
