/** Revokes a replaced recovery code: withdraws its fragment, and notifies each project which personality has taken its place. */
import { isDeepStrictEqual } from 'node:util'
import {
  AskeeError,
  bytesEqual,
  decode,
  encode,
  errorText,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  SerialQueue,
  type Startable,
} from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import { z } from 'zod'
import { type PersonalityAnnouncement, signAnnouncement } from '../announcement.ts'
import { LASTING_FRAGMENT_LIFETIME, LastingFragmentClient } from '../fragments/index.ts'
import { announcementField, GREETING_LIMITS } from '../greeting.ts'
import type { PersonalityService } from '../node/api.ts'
import { deriveInterimSeed, deriveLastingKeys } from './content.ts'
import { readSlot } from './slot.ts'

const REPLACE: ProtocolName = '/askee/personality/replace/1'
export const REPLACEMENT_LIMITS: ProtocolLimits = { ...GREETING_LIMITS, maxResponseBytes: 1 }
export const replacementSchema = z.strictObject({
  v: z.literal(1),
  former: announcementField,
  next: announcementField,
  /** Set once the project has confirmed. A repetition moves no standing. */
  isRepeat: z.literal(true).optional(),
})

const POLL_INTERVAL: Milliseconds = 5000
const MIN_RETRY_DELAY: Milliseconds = MINUTE
const MAX_RETRY_DELAY: Milliseconds = 6 * HOUR

const nodes = z.array(z.string().transform((id) => id as NodeId))
/**
 * Each replaced seed, with the projects and holders that have not confirmed the replacement, and those where it stays valid.
 * Those that have answered are notified again after each new connection, because a restore or an update may change the answer.
 */
const stateSchema = z.array(
  z.object({
    seed: z.custom<Uint8Array>((value) => value instanceof Uint8Array),
    at: z.number(),
    projects: nodes,
    holders: nodes,
    validIn: nodes,
    revokedIn: nodes,
  }),
)
type Replaced = z.output<typeof stateSchema>[number]

export interface CodeReplacementComponents extends NodeContext {
  readonly mesh: Mesh
  readonly personality: Pick<PersonalityService, 'genesis' | 'verify' | 'recognize'>
  readonly hasLiveConsent: (project: NodeId) => boolean
  /** Gives this project's standing of `former` to `next`. After `shared`, both move it. */
  readonly onReplaced?:
    | ((
        former: PersonalityAnnouncement,
        next: PersonalityAnnouncement,
        previous?: PersonalityAnnouncement,
      ) => 'voided' | 'shared' | 'refused')
    | undefined
}

export interface CodeReplacement extends Startable {
  /** Records the present seed, which is revoked as soon as the personality has another. */
  begin(projects: readonly NodeId[], holders: readonly NodeId[]): void
  /** Contacts all that have not confirmed. This is also repeated in the background. */
  announce(): Promise<void>
  unconfirmed(): Record<'projects' | 'holders' | 'validIn', NodeId[]>
}

export function createCodeReplacement(components: CodeReplacementComponents): CodeReplacement {
  const { mesh, personality, hasLiveConsent, clock, timers, random, logger } = components
  const file = openStateFile(components, 'replaced-codes', stateSchema)
  const stored = file.read()
  let state = Array.isArray(stored) ? stored : []
  const retries = new Map<string, { readonly at: Milliseconds; readonly delay: Milliseconds }>()
  const queue = new SerialQueue()
  const stopping = new AbortController()
  const { signal } = stopping
  let subscriptions: (() => void)[] = []

  const isReplaced = ({ seed }: Replaced): boolean => !bytesEqual(seed, personality.genesis().seed)

  function mayTry(what: string): boolean {
    const { at = 0, delay = MIN_RETRY_DELAY } = retries.get(what) ?? {}
    if (signal.aborted || (retries.has(what) && clock.monotonic() < at)) return false
    retries.set(what, { at: clock.monotonic() + delay, delay: Math.min(2 * delay, MAX_RETRY_DELAY) })
    return true
  }

  function save(next: readonly Replaced[]): void {
    state = next.filter(
      ({ projects, holders, validIn, revokedIn }) =>
        [projects, holders, validIn, revokedIn].flat().length > 0,
    )
    file.write(state)
  }

  /** The former announcement is a claim to the standing, so it is sent only under a consent. */
  async function notify(
    project: NodeId,
    { seed, at, projects }: Replaced,
  ): Promise<'voided' | 'shared' | undefined> {
    if (!hasLiveConsent(project) || !mesh.isConnected(project) || !mayTry(`${at} ${project}`))
      return undefined
    const sign = (from: Uint8Array): Uint8Array =>
      signAnnouncement({ ...personality.genesis(), seed: from }, mesh.self, project, Math.floor(clock.now()))
    const request = encode({
      v: 1,
      former: sign(seed),
      next: sign(personality.genesis().seed),
      ...(!projects.includes(project) && { isRepeat: true }),
    })
    return mesh.request(project, REPLACE, request, { maxResponseBytes: 1, signal }).then(
      (response) => (response.byteLength === 0 ? 'voided' : 'shared'),
      (error: unknown) => {
        logger.info({ project, error: errorText(error) }, 'a project has not replaced the recovery code')
        return undefined
      },
    )
  }

  /** Returns the holders that may still have a version. */
  async function withdraw({ seed, at, holders }: Replaced, isFirst: boolean): Promise<NodeId[]> {
    if (clock.now() > at + LASTING_FRAGMENT_LIFETIME) return []
    if ((holders.length === 0 && !isFirst) || mesh.peers().length === 0 || !mayTry(`${at}`)) return holders
    const client = new LastingFragmentClient(mesh, clock, timers)
    const options = {
      client,
      preferred: holders,
      formerHolders: mesh.peers().filter(hasLiveConsent),
      now: () => clock.now(),
      signal,
    }
    const read = (from: Uint8Array) => readSlot(deriveLastingKeys(from, random), options)
    const [main, interim] = await Promise.all([read(seed), read(deriveInterimSeed(seed))])
    const reached = await main.replace(null)
    if (interim.versions.length > 0) await interim.replace(null)
    return [...new Set([...holders, ...main.holders])].filter((node) => !reached.includes(node))
  }

  async function announce(isForUser: boolean): Promise<void> {
    for (const replaced of state.filter(isReplaced)) {
      const notified = [...replaced.revokedIn, ...replaced.validIn, ...replaced.projects]
      const outcomes = await Promise.all(
        notified.map(
          async (project) =>
            (await notify(project, replaced)) ??
            (replaced.revokedIn.includes(project) ? 'voided' : undefined) ??
            (replaced.validIn.includes(project) ? 'shared' : undefined),
        ),
      )
      const having = (outcome: (typeof outcomes)[number]) =>
        notified.filter((_, i) => outcomes[i] === outcome)
      const holders = await withdraw(replaced, isForUser)
      const validIn = having('shared')
      const next = { ...replaced, projects: having(undefined), holders, validIn, revokedIn: having('voided') }
      if (!isDeepStrictEqual(next, replaced)) save(state.map((one) => (one === replaced ? next : one)))
    }
  }

  return {
    begin(projects, holders) {
      const { seed } = personality.genesis()
      save([
        ...state.filter(isReplaced),
        { seed, at: clock.now(), projects: [...projects], holders: [...holders], validIn: [], revokedIn: [] },
      ])
    },
    announce() {
      retries.clear()
      return queue.run(() => announce(true))
    },
    unconfirmed() {
      const list = (kind: 'projects' | 'holders' | 'validIn') => [
        ...new Set(state.filter(isReplaced).flatMap((one) => one[kind])),
      ]
      return { projects: list('projects'), holders: list('holders'), validIn: list('validIn') }
    },
    async start() {
      subscriptions = [
        mesh.handle(REPLACE, REPLACEMENT_LIMITS, async ({ from, body }) => {
          const request = decode(body, replacementSchema, REPLACEMENT_LIMITS.maxRequestBytes)
          const [former, previous] = personality.verify(request.former)
          const [next] = personality.verify(request.next)
          if (former.node !== from || next.node !== from)
            throw new AskeeError('personality/foreign', `${from} sent the announcement of another computer`)
          const outcome = components.onReplaced?.(former, next, previous) ?? 'refused'
          if (outcome === 'refused')
            throw new AskeeError('personality/not-replaced', 'another computer has taken this one’s place')
          if (!request.isRepeat) for (const announced of [former, next]) personality.recognize(announced)
          return outcome === 'shared' ? Uint8Array.of(1) : new Uint8Array(0)
        }),
        mesh.onPeer((peer) => {
          for (const { at } of state) retries.delete(`${at} ${peer}`)
        }),
        timers.every(POLL_INTERVAL, () => {
          queue
            .run(() => announce(false))
            .catch((error: unknown) =>
              logger.warn({ error: errorText(error) }, 'a replaced recovery code was not revoked'),
            )
        }),
      ]
    },
    async stop() {
      for (const unsubscribe of subscriptions.splice(0)) unsubscribe()
      stopping.abort()
      await queue.settled()
    },
  }
}
