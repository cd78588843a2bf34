import {
  BoundedMap,
  type Clock,
  createTokenBucket,
  decode,
  encode,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  type Startable,
  type Timers,
} from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import { z } from 'zod'
import { NOTICE_QUOTA, type NoticeStore } from './notice-store.ts'

/** Protocol for requesting the name of a notice's issuer. The request is empty. */
const NAME_PROTOCOL: ProtocolName = '/askee/trust/name/1'
export const LIMITS: ProtocolLimits = {
  maxRequestBytes: 16,
  maxResponseBytes: 512,
  ratePerSecond: 0.01,
  burst: 4,
  concurrency: 1,
}
export const responseSchema = z.object({ name: z.string().min(1).max(100).nullable() })

/** Limits the connections that a flood of notices can cause. */
const REQUEST_RATE = { burst: 8, perSecond: 1 / 60 }
/** It doubles with each attempt, so that issuers that are gone leave the rate to new ones. */
const FIRST_RETRY_DELAY: Milliseconds = HOUR

export interface IssuerNamesComponents {
  readonly mesh: Pick<Mesh, 'self' | 'request' | 'handle'>
  readonly store: Pick<NoticeStore, 'list' | 'added'>
  /** Returns the name under which this node invites the public. */
  readonly ownName: () => string | undefined
  /** Whether this node has a project. Other nodes have no use for names. */
  readonly isProject: () => boolean
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

export interface IssuerNames extends Startable {
  /** The name that an issuer gives for itself. It is untrusted text, and anybody can choose any name. */
  get(issuer: NodeId): string | undefined
}

/**
 * Asks the issuers of notices for their names. It asks every issuer, whomever its notice names: otherwise a request would
 * reveal to a slanderer for whom a node volunteers.
 */
export function createIssuerNames(components: IssuerNamesComponents): IssuerNames {
  const { mesh, store, ownName, isProject, clock, timers, logger } = components
  const known = new BoundedMap<
    NodeId,
    { readonly retryAt: number; readonly attempts: number; name?: string | null }
  >(2 * NOTICE_QUOTA)
  const mayRequest = createTokenBucket(clock, REQUEST_RATE)
  const stopping = new AbortController()
  const cleanup: (() => void)[] = []

  async function learn(issuer: NodeId): Promise<void> {
    const now = clock.monotonic()
    const { name, retryAt = Number.NEGATIVE_INFINITY, attempts = 0 } = known.get(issuer) ?? {}
    if (issuer === mesh.self || name !== undefined || now < retryAt) return
    if (!isProject() || !mayRequest()) return
    const attempt = { retryAt: now + FIRST_RETRY_DELAY * 2 ** attempts, attempts: attempts + 1 }
    known.set(issuer, attempt)
    try {
      const { maxResponseBytes } = LIMITS
      const options = { maxResponseBytes, signal: stopping.signal }
      const response = await mesh.request(issuer, NAME_PROTOCOL, new Uint8Array(), options)
      known.set(issuer, { ...attempt, ...decode(response, responseSchema, maxResponseBytes) })
    } catch (error) {
      logger.debug({ issuer, error: errorText(error) }, 'the issuer of a notice gave no name')
    }
  }

  function learnAll(): void {
    for (const { issuer } of store.list()) void learn(issuer)
  }

  return {
    get: (issuer) => known.get(issuer)?.name ?? undefined,
    async start() {
      cleanup.push(
        mesh.handle(NAME_PROTOCOL, LIMITS, async () => {
          const isIssuer = store.list().some(({ issuer }) => issuer === mesh.self)
          return encode({ name: (isIssuer && ownName()) || null })
        }),
        store.added.add(({ issuer }) => void learn(issuer)),
        timers.every(MINUTE, learnAll),
      )
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
      stopping.abort()
    },
  }
}
