import {
  type Clock,
  errorText,
  type Logger,
  type Random,
  type Startable,
  type Timers,
  type Timestamp,
} from '@askee/core'
import { z } from 'zod'
import type { Domains } from './domains.ts'
import { refuse } from './errors.ts'
import type { DomainFindings } from './findings.ts'
import { readDomain } from './name.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
/** At each turn one domain is asked at most, however many are due. */
const TURN_MS = 60_000
/** The last wait is of almost three days: a domain that still answers nothing is not asked any more. */
const MAX_MISSES = 8
const MAX_WATCHED = 256

const watchedSchema = z.strictObject({
  domain: z.string().max(253),
  /** When it is asked again. */
  next: z.number(),
  /** Looks in a row that found nobody. */
  misses: z.number().int().min(0),
})
export type WatchedDomain = z.output<typeof watchedSchema>
export const watchedDomainsSchema = z.array(watchedSchema).max(MAX_WATCHED)

/**
 * What becomes of a watched domain after a look: asked again in a day, or after a miss in one hour, two, four and so on.
 * @param jitter 0 to 1: not everybody comes at the same time
 * @returns null when it is left alone from now on: it asked for that, or has published nothing for long
 */
export function afterLook(
  { domain, misses }: WatchedDomain,
  { participants, problems }: Pick<DomainFindings, 'participants' | 'problems'>,
  now: Timestamp,
  jitter: number,
): WatchedDomain | null {
  if (problems.some(({ code }) => code === 'domain/opted-out')) return null
  if (participants.length > 0) return { domain, misses: 0, next: now + DAY_MS * (1 + jitter / 4) }
  if (misses + 1 >= MAX_MISSES) return null
  return { domain, misses: misses + 1, next: now + HOUR_MS * 2 ** misses * (1 + jitter / 4) }
}

export interface DomainWatchComponents {
  readonly domains: Pick<Domains, 'discover'>
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly memory: { read(): WatchedDomain[] | undefined; write(all: WatchedDomain[]): void }
  /** Takes an invitation that its domain confirms, with first peers; whether it is a new one. It grants nothing. */
  readonly offer: (manifest: string, peers: readonly string[]) => boolean
}

/** Looks again and again at domains that a person named, for new invitations. */
export interface DomainWatch extends Startable {
  /**
   * Asks a domain now, and from then on if it names a computer: one that publishes nothing did not ask for visits.
   * @throws AskeeError `domain/name`, `domain/look-alike`, `domain/too-many`
   */
  watch(name: string, signal?: AbortSignal): Promise<DomainFindings>
  /** @throws AskeeError `domain/name`, `domain/look-alike` */
  forget(name: string): void
  list(): readonly WatchedDomain[]
}

export function createDomainWatch(components: DomainWatchComponents): DomainWatch {
  const { domains, clock, timers, random, logger, memory, offer } = components
  let all: readonly WatchedDomain[] = memory.read() ?? []
  let abort = new AbortController()
  let end = (): void => {}
  let isLooking = false

  const keep = (domain: string, next: WatchedDomain | null): void => {
    all = [...all.filter((one) => one.domain !== domain), ...(next === null ? [] : [next])]
    memory.write([...all])
  }
  const take = ({ participants }: DomainFindings): void => {
    // One new at a look: no domain can fill the list of those that are open.
    participants.some(
      ({ confirmed, invitation, peers }) =>
        confirmed && invitation !== null && invitation.manifest !== null && offer(invitation.manifest, peers),
    )
  }
  const jitter = (): number => random.below(1000) / 1000

  const turn = async (): Promise<void> => {
    const due = all.filter(({ next }) => next <= clock.now()).toSorted((a, b) => a.next - b.next)[0]
    if (due === undefined || isLooking) return
    isLooking = true
    const { signal } = abort
    try {
      const findings = await domains.discover(due.domain, signal)
      // It may have been forgotten meanwhile.
      if (signal.aborted || !all.includes(due)) return
      take(findings)
      const next = afterLook(due, findings, clock.now(), jitter())
      if (next === null) logger.info({}, 'a watched domain is no longer checked')
      keep(due.domain, next)
    } catch (error) {
      if (!signal.aborted) logger.warn({ error: errorText(error) }, 'a watched domain could not be checked')
    } finally {
      isLooking = false
    }
  }

  return {
    async start() {
      abort = new AbortController()
      end = timers.every(TURN_MS, () => void turn())
    },
    async stop() {
      end()
      abort.abort(refuse('domain/unreachable', 'the node has stopped'))
    },
    async watch(name, signal) {
      const domain = readDomain(name)
      if (all.length >= MAX_WATCHED && !all.some((one) => one.domain === domain)) {
        throw refuse(
          'domain/too-many',
          `You already watch ${MAX_WATCHED} domains. First forget one: askee discover DOMAIN --forget`,
        )
      }
      const findings = await domains.discover(domain, signal)
      if (findings.participants.length > 0) {
        take(findings)
        keep(domain, afterLook({ domain, next: 0, misses: 0 }, findings, clock.now(), jitter()))
      }
      return findings
    },
    forget: (name) => keep(readDomain(name), null),
    list: () => all,
  }
}
