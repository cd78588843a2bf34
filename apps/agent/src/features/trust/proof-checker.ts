import { verifyFraudProof } from '@askee/compute-protocol/disputes/proof'
import {
  AskeeError,
  BoundedMap,
  createTokenBucket,
  errorText,
  type Mesh,
  type Milliseconds,
  type NodeId,
  SerialQueue,
  type Startable,
  utf8,
} from '@askee/core'
import { GIB, HOUR, MINUTE } from '@askee/core/units'
import type { Requester } from '@askee/requester'
import { chooseExecutor, type Executor } from '@askee/sandbox'
import type { NoticeExchange, TrustStore } from '@askee/trust'
import type { AgentContext } from '../../runtime/context.ts'
import { FRAUD_PROOF_PROTOCOL, MAX_PUBLISHED_PROOF_BYTES } from './proof-publisher.ts'

/** How many proofs are checked for all issuers together that are not followed. */
const UNKNOWN_ISSUER_RATE = { burst: 4, perSecond: 1 / 1800 }
const TIME_LIMIT: Milliseconds = MINUTE
const MAX_MEMORY_BYTES = 2 * GIB
/** Enough for the largest proof at 0.5 Mbit/s. */
const DOWNLOAD_TIMEOUT: Milliseconds = 5 * MINUTE
const RETRY_DELAY: Milliseconds = HOUR
const MAX_TRACKED = 100_000

interface ProofCheckerComponents extends Pick<AgentContext, 'init' | 'clock' | 'timers' | 'logger'> {
  readonly mesh: Mesh
  readonly trust: TrustStore
  readonly requester: Pick<Requester, 'onEvent'>
  readonly notices: NoticeExchange
}

/**
 * Fetches and verifies the proofs that notices announce, and isolates the convicted nodes. Verifying runs a step of another
 * requester's program, so it is done only for nodes that offer to work here. A mere volunteer never runs one.
 */
export function createProofChecker(components: ProofCheckerComponents): Startable {
  const { init, mesh, trust, requester, clock, timers, logger } = components
  const { store } = components.notices
  const volunteers = new BoundedMap<NodeId, true>(MAX_TRACKED)
  const retryAt = new BoundedMap<string, Milliseconds>(MAX_TRACKED)
  const mayCheckUnknown = createTokenBucket(clock, UNKNOWN_ISSUER_RATE)
  const queue = new SerialQueue()
  const stopping = new AbortController()
  const cleanup: (() => void)[] = []
  let running: Executor | undefined

  const isIsolated = (node: NodeId): boolean => trust.standing(node).zone === 'isolated'

  /** Whether the user has chosen the issuer. A fleet's policy or a stolen key must not lift the limits on running its code. */
  const isChosen = (issuer: NodeId): boolean => store.sourceOf(issuer) === 'followed' && trust.mayWork(issuer)

  function checkClaims(node: NodeId): void {
    for (const { issuer, hasProof } of store.about(node)) {
      const key = `${issuer}/${node}`
      if (!hasProof || (retryAt.get(key) ?? 0) > clock.monotonic() || isIsolated(node)) continue
      if (!isChosen(issuer) && !mayCheckUnknown()) continue
      retryAt.set(key, clock.monotonic() + RETRY_DELAY)
      queue
        .run(() => check(issuer, node))
        .catch((error: unknown) => {
          logger.info({ issuer, node, error: errorText(error) }, 'an announced proof was not confirmed')
        })
    }
  }

  async function check(issuer: NodeId, accused: NodeId): Promise<void> {
    const { signal } = stopping
    if (signal.aborted || isIsolated(accused)) return
    const options = { signal, timeout: DOWNLOAD_TIMEOUT, maxResponseBytes: MAX_PUBLISHED_PROOF_BYTES }
    const proof = await mesh.request(issuer, FRAUD_PROOF_PROTOCOL, utf8(accused), options)
    const executor = chooseExecutor({ clock, timers, logger }, { policy: init.executor })
    try {
      await executor.start()
      running = executor
      signal.throwIfAborted()
      if (executor.describe().tier !== 'contained' && !isChosen(issuer))
        throw new AskeeError('trust/no-sandbox', "an unknown peer's program needs the system's sandbox")
      const { node, campaign } = await verifyFraudProof(proof, withLimits(executor))
      trust.convict({ node, at: Math.min(campaign.manifest.deadline, clock.now()) })
      logger.info({ issuer, node }, 'a computer was proven to have given another requester a wrong result')
    } finally {
      running = undefined
      await executor.stop()
    }
  }

  /** Limits all runs for one proof together. Less memory could change a result, so a larger task is refused. */
  function withLimits(executor: Executor): Pick<Executor, 'execute'> {
    const deadline = clock.monotonic() + TIME_LIMIT
    return {
      async execute({ limits, ...request }) {
        const wallTime = Math.min(limits.wallTime, Math.floor(deadline - clock.monotonic()))
        if (wallTime <= 0 || limits.memoryBytes > MAX_MEMORY_BYTES)
          throw new AskeeError('trust/costly-proof', 'the proof needs too much time or memory')
        return executor.execute({ ...request, limits: { ...limits, wallTime } })
      },
    }
  }

  return {
    async start() {
      cleanup.push(
        requester.onEvent((event) => {
          if (event.type !== 'offer') return
          volunteers.set(event.node, true)
          checkClaims(event.node)
        }),
        store.added.add(({ entries }) => {
          for (const { node, hasProof } of entries) if (hasProof && volunteers.has(node)) checkClaims(node)
        }),
      )
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
      stopping.abort()
      await running?.stop()
      await queue.settled()
    },
  }
}
