import {
  type Clock,
  errorText,
  type Logger,
  type Random,
  type Startable,
  type Timers,
  type Timestamp,
} from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'
import { z } from 'zod'
import type { DomainDiscovery } from './domains.ts'
import { domainError } from './errors.ts'
import { DOMAIN_SOURCES, type DomainDiscoveryResult } from './findings.ts'
import { parseDomainName } from './name.ts'

/** At most one domain is queried per interval, however many are due. */
const POLL_INTERVAL_MS = 60_000
/** A domain is dropped after this many polls in a row find no node. The wait between them doubles, up to almost three days. */
const MAX_MISSES = 8
const MAX_WATCHED = 256
const NO_ANSWER = ['domain/unreachable', 'domain/too-slow']

const watchedSchema = z.strictObject({
  domain: z.string().max(253),
  /** Time of the next poll. */
  next: z.number(),
  /** Consecutive polls that found no participant. */
  misses: z.number().int().min(0),
})
export type WatchedDomain = z.output<typeof watchedSchema>
export const watchedDomainsSchema = z.array(watchedSchema).max(MAX_WATCHED)

/**
 * Schedules a domain's next poll. If the domain listed a node, the delay is one day. Otherwise the delay starts at one hour and
 * doubles with each empty poll.
 * @param jitter a random number from 0 to 1 that lengthens the delay, so that agents do not all poll at once
 * @returns null to stop watching, because the domain opted out or listed no node for too long
 */
export function scheduleNextPoll(
  { domain, misses }: WatchedDomain,
  { participants, problems }: Pick<DomainDiscoveryResult, 'participants' | 'problems'>,
  now: Timestamp,
  jitter: number,
): WatchedDomain | null {
  if (problems.some(({ code }) => code === 'domain/opted-out')) return null
  if (participants.length > 0) return { domain, misses: 0, next: now + DAY * (1 + jitter / 4) }
  const isOffline = problems.filter(({ code }) => NO_ANSWER.includes(code)).length === DOMAIN_SOURCES.length
  const next = now + HOUR * 2 ** misses * (1 + jitter / 4)
  if (misses + 1 < MAX_MISSES) return { domain, misses: misses + 1, next }
  // A poll without any answer says nothing about the domain.
  return isOffline ? { domain, misses, next: now + DAY * (1 + jitter / 4) } : null
}

export interface DomainWatcherComponents {
  readonly domains: Pick<DomainDiscovery, 'discover'>
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly memory: { read(): WatchedDomain[] | undefined; write(all: WatchedDomain[]): void }
  /**
   * Called with an invitation's manifest and bootstrap peers if the domain's website vouches for the inviting node (see
   * `DomainParticipant.confirmed`). Returns whether the invitation is new. The call grants no consent.
   */
  readonly offer: (manifest: string, peers: readonly string[], stun?: string) => boolean
}

/** Polls the domains that the user chose for new invitations. */
export interface DomainWatcher extends Startable {
  /**
   * Queries a domain now. If the domain lists a node, it is polled regularly from then on.
   * @throws AskeeError `domain/name`, `domain/look-alike`, `domain/too-many`
   */
  watch(name: string, signal?: AbortSignal): Promise<DomainDiscoveryResult>
  /**
   * Stops polling a domain.
   * @throws AskeeError `domain/name`, `domain/look-alike`
   */
  forget(name: string): void
  list(): readonly WatchedDomain[]
}

export function createDomainWatcher(components: DomainWatcherComponents): DomainWatcher {
  const { domains, clock, timers, random, logger, memory, offer } = components
  let all: readonly WatchedDomain[] = memory.read() ?? []
  let abort = new AbortController()
  let end = (): void => {}
  let isPolling = false

  const persist = (domain: string, next: WatchedDomain | null): void => {
    all = [...all.filter((one) => one.domain !== domain), ...(next === null ? [] : [next])]
    memory.write([...all])
  }
  const offerInvitation = ({ participants }: DomainDiscoveryResult): void => {
    // Accept at most one new invitation per poll, so that a domain cannot flood the list of open invitations.
    participants.some(
      ({ confirmed, invitation, peers }) =>
        confirmed &&
        invitation !== null &&
        invitation.manifest !== null &&
        offer(invitation.manifest, peers, invitation.stun),
    )
  }
  const jitter = (): number => random.below(1000) / 1000

  const pollNext = async (): Promise<void> => {
    const due = all.filter(({ next }) => next <= clock.now()).toSorted((a, b) => a.next - b.next)[0]
    if (due === undefined || isPolling) return
    isPolling = true
    const { signal } = abort
    try {
      const findings = await domains.discover(due.domain, signal)
      // The user may have removed the domain during the lookup.
      if (signal.aborted || !all.includes(due)) return
      offerInvitation(findings)
      const next = scheduleNextPoll(due, findings, clock.now(), jitter())
      if (next === null) logger.info({}, 'a watched domain is no longer checked')
      persist(due.domain, next)
    } catch (error) {
      if (!signal.aborted) logger.warn({ error: errorText(error) }, 'a watched domain could not be checked')
    } finally {
      isPolling = false
    }
  }

  return {
    async start() {
      abort = new AbortController()
      end = timers.every(POLL_INTERVAL_MS, () => void pollNext())
    },
    async stop() {
      end()
      abort.abort(domainError('domain/unreachable', 'the agent has stopped'))
    },
    async watch(name, signal) {
      const domain = parseDomainName(name)
      if (all.length >= MAX_WATCHED && !all.some((one) => one.domain === domain)) {
        throw domainError(
          'domain/too-many',
          `You already watch ${MAX_WATCHED} domains. First forget one: askee discover DOMAIN --forget`,
        )
      }
      const findings = await domains.discover(domain, signal)
      if (findings.participants.length > 0) {
        offerInvitation(findings)
        persist(domain, scheduleNextPoll({ domain, next: 0, misses: 0 }, findings, clock.now(), jitter()))
      }
      return findings
    },
    forget: (name) => persist(parseDomainName(name), null),
    list: () => all,
  }
}
