import type { LastingFragmentView } from '@askee/client'
import {
  AskeeError,
  digestOf,
  encode,
  errorText,
  type Milliseconds,
  type NodeId,
  orUndefined,
  SerialQueue,
  type Startable,
} from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import {
  isPostdated,
  LASTING_FRAGMENT_COPIES,
  LastingFragmentClient,
  type LastingFragmentMesh,
  signLastingFragment,
} from '@askee/fragments'
import { z } from 'zod'
import type { LastingContentDraft, LastingKeys } from './content.ts'

const POLL_INTERVAL: Milliseconds = 5000
const REFRESH_PERIOD: Milliseconds = 24 * HOUR
/** The first delay after a publication that found too few holders. It doubles up to the maximum. */
const MIN_RETRY_DELAY: Milliseconds = MINUTE
const MAX_RETRY_DELAY: Milliseconds = 6 * HOUR

const stateSchema = z.object({
  enabled: z.boolean(),
  holders: z.array(z.string().transform((id) => id as NodeId)),
  at: z.number().nullable(),
  fingerprint: z.string().nullable(),
})
type State = z.output<typeof stateSchema>
const UNPUBLISHED = { holders: [], at: null, fingerprint: null }

export interface LastingPublisherComponents extends NodeContext {
  readonly mesh: LastingFragmentMesh
  readonly keys: () => LastingKeys
  /** Null withdraws an earlier version, and undefined leaves it as it is. */
  readonly content: () => LastingContentDraft | null | undefined
  /** The nodes that are asked to hold a copy in addition to the closest ones. */
  readonly preferredHolders: () => readonly NodeId[]
}

/** Once enabled, keeps this node's lasting fragment up to date at its holders. */
export interface LastingPublisher extends Startable {
  view(): Omit<LastingFragmentView, 'others'>
  enable(): void
  publish(): Promise<void>
  /** Disables publishing. @throws AskeeError `personality/not-withdrawn`; the withdrawal is then retried */
  withdraw(): Promise<void>
}

/** Covers what is published at once. The history of known partners waits for the daily refresh. */
function fingerprintOf(content: LastingContentDraft | null = null): string | null {
  return content && digestOf(encode({ ...content, relationships: content.relationships.partners.length }))
}

export function createLastingPublisher(components: LastingPublisherComponents): LastingPublisher {
  const { mesh, keys, preferredHolders, clock, timers, logger } = components
  const file = openStateFile(components, 'lasting-fragment', stateSchema)
  let client = new LastingFragmentClient(mesh, clock)
  const queue = new SerialQueue()
  const stopping = new AbortController()
  const { signal } = stopping
  const stored = file.read()
  let state: State = typeof stored === 'object' ? stored : { enabled: false, ...UNPUBLISHED }
  let attempt: { fingerprint: string | null; delay: Milliseconds; retryAt: Milliseconds } | undefined
  let stopPolling = (): void => {}

  const content = (): LastingContentDraft | null | undefined => (state.enabled ? components.content() : null)

  function save(change: Partial<State>): void {
    state = { ...state, ...change }
    file.write(state)
  }

  /** Publishes the present content, or a withdrawal. */
  async function synchronize(): Promise<void> {
    const next = content()
    if (signal.aborted || next === undefined || (next === null && state.at === null)) return
    const fingerprint = fingerprintOf(next)
    const delay =
      attempt?.fingerprint === fingerprint ? Math.min(2 * attempt.delay, MAX_RETRY_DELAY) : MIN_RETRY_DELAY
    attempt = { fingerprint, delay, retryAt: clock.monotonic() + delay }

    const { owner, seal, open } = keys()
    const candidates = await client.lookUpCandidates(owner.id, signal)
    const preferred = preferredHolders()
    const versions = await client.fetch(owner.id, [...preferred, ...state.holders, ...candidates], signal)
    const now = Math.floor(clock.now())
    const newest = versions.find(({ at }) => !isPostdated(at, now))
    const published = orUndefined(() => newest?.sealed && open(newest.sealed))
    if (
      published &&
      published.node !== mesh.self &&
      published.consentedAt > (next?.consentedAt ?? 0) &&
      !isPostdated(published.consentedAt, now)
    )
      return save(UNPUBLISHED)

    const fragment = signLastingFragment(owner, Math.max(now, (newest?.at ?? 0) + 1), next && seal(next))
    const closest = candidates.filter((node) => !preferred.includes(node))
    const { holders } = await client.place(fragment, closest, signal)
    const others = [...preferred, ...versions.map(({ holder }) => holder)].filter(
      (node) => !holders.includes(node),
    )
    holders.push(...(await client.place(fragment, others, signal, others.length)).holders)
    if (holders.length === 0) return
    save(next === null ? UNPUBLISHED : { holders, at: now, fingerprint })
  }

  /** Also asks the peers that lacked the protocol, because they may only have been starting. */
  function synchronizeForUser(): Promise<void> {
    client = new LastingFragmentClient(mesh, clock)
    return queue.run(synchronize)
  }

  function isDue(): boolean {
    const fingerprint = fingerprintOf(content())
    if (attempt?.fingerprint === fingerprint && clock.monotonic() < attempt.retryAt) return false
    if (fingerprint !== state.fingerprint) return true
    if (state.at === null) return false
    return state.holders.length < LASTING_FRAGMENT_COPIES || Math.abs(clock.now() - state.at) > REFRESH_PERIOD
  }

  function poll(): void {
    queue
      .run(() => (!signal.aborted && isDue() && mesh.peers().length > 0 ? synchronize() : undefined))
      .catch((error: unknown) =>
        logger.warn({ error: errorText(error) }, 'the recovery fragment was not published'),
      )
  }

  return {
    view() {
      const { fingerprint, ...shown } = state
      const upToDate = fingerprint !== null && fingerprint === fingerprintOf(content())
      return { ...shown, wanted: LASTING_FRAGMENT_COPIES, upToDate }
    },
    enable() {
      if (!state.enabled) save({ enabled: true })
    },
    publish: synchronizeForUser,
    async withdraw() {
      if (state.enabled) save({ enabled: false })
      await synchronizeForUser()
      if (state.at === null) return
      throw new AskeeError(
        'personality/not-withdrawn',
        'no holder of your encrypted recovery fragment could be reached. It expires within 35 days',
      )
    },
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
