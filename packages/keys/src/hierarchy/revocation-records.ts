import {
  AskeeError,
  BoundedMap,
  type Clock,
  decode,
  encode,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  RecordPublisher,
  SerialQueue,
  type Timers,
} from '@askee/core'
import { bytesUpTo } from '@askee/core/schemas'
import { z } from 'zod'
import { MAX_REVOCATION_BYTES, verifyKeyRevocation } from './documents.ts'
import type { KeyUse } from './uses.ts'

export interface RevocationRecordServiceComponents {
  readonly mesh: Mesh
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** Publishes key revocations in the DHT, for peers that missed the gossip and cannot reach the node. */
export interface RevocationRecordService {
  /** Adds one of this node's key revocations to its DHT record, which is republished until it expires. Never throws. */
  put(document: Uint8Array): Promise<void>
  /** Whether to check a node's key revocations now: an hour after a successful check, or a minute after a failed one. */
  isDue(node: NodeId): boolean
  /** Schedules the next check of a node's revocations, according to the outcome of this one. */
  scheduleNextCheck(node: NodeId, outcome: 'done' | 'failed'): void
  /**
   * Fetches the key revocations in a node's DHT record, without verifying them. Empty if there is no record.
   * @throws AskeeError if the lookup fails or takes more than five seconds
   */
  find(node: NodeId): Promise<readonly Uint8Array[]>
}

const NAMESPACE = 'key-revocations'
const NAME = 'all'
const QUORUM = 1
/** Maximum size of the DHT record's value, which keeps the whole signed record below 8 KiB. */
const MAX_VALUE_BYTES = 7000
/** Maximum lifetime of the DHT record. An identity revocation must last longer, so the node republishes it at every start. */
const MAX_LIFETIME = 400 * 86_400_000
/** Timeout in milliseconds of a DHT lookup. A lookup visits about a dozen nodes, and an outgoing message waits until it ends. */
const FIND_TIMEOUT = 5000
/** Milliseconds between checks for a peer's key revocations. Nodes rebroadcast their revocations at the same interval. */
const CHECK_INTERVAL = 3_600_000
/** Delay before retrying a failed revocation check, so that not every message waits for the lookup to time out. */
const CHECK_RETRY_DELAY = 60_000
/** Maximum number of nodes whose last check time is remembered. */
const MAX_CHECKED_NODES = 20_000
const ENVELOPE_BYTES = 256

const valueSchema = z.array(bytesUpTo(MAX_REVOCATION_BYTES + ENVELOPE_BYTES)).max(16)

export function createRevocationRecordService(
  components: RevocationRecordServiceComponents,
): RevocationRecordService {
  const { mesh, clock, timers, logger } = components
  const newest = new Map<KeyUse, { document: Uint8Array; sequence: number; until: number }>()
  /** The time of the next check, by node. */
  const dueAt = new BoundedMap<NodeId, Milliseconds>(MAX_CHECKED_NODES)
  let recorded = ''
  const own = new RecordPublisher(components)
  const queue = new SerialQueue()

  const putAll = async (): Promise<void> => {
    const now = clock.now()
    // Longest-lasting first, which puts an identity revocation at the front.
    const unexpired = [...newest.values()]
      .filter(({ until }) => until > now)
      .sort((a, b) => b.until - a.until)
    const documents: Uint8Array[] = []
    for (const { document } of unexpired) {
      if (encode([...documents, document]).byteLength <= MAX_VALUE_BYTES) documents.push(document)
    }
    const value = encode(documents)
    const text = Buffer.from(value).toString('latin1')
    const [last] = unexpired
    if (last === undefined || text === recorded) return
    const expires = Math.min(last.until, now + MAX_LIFETIME)
    await own.putNext({ namespace: NAMESPACE, name: NAME, value, expires }, { quorum: QUORUM })
    recorded = text
  }

  const scheduleNextCheck: RevocationRecordService['scheduleNextCheck'] = (node, outcome) => {
    dueAt.set(node, clock.monotonic() + (outcome === 'done' ? CHECK_INTERVAL : CHECK_RETRY_DELAY))
  }
  return {
    put(document) {
      const { use, until, sequence } = verifyKeyRevocation(document).revocation
      if (sequence >= (newest.get(use)?.sequence ?? -1)) newest.set(use, { document, sequence, until })
      return queue.run(putAll).catch((error: unknown) => {
        // The hourly rebroadcast retries it.
        logger.debug({ error: errorText(error) }, 'revocations were not recorded')
      })
    },
    isDue(node) {
      const at = dueAt.get(node)
      return at === undefined || clock.monotonic() >= at
    },
    scheduleNextCheck,
    async find(node) {
      const limit = new AbortController()
      const cancel = timers.after(FIND_TIMEOUT, () =>
        limit.abort(new AskeeError('mesh/timeout', `no record of ${node} within ${FIND_TIMEOUT} ms`)),
      )
      try {
        const key = { namespace: NAMESPACE, owner: node, name: NAME }
        const record = await mesh.getRecord(key, { signal: limit.signal })
        return record === undefined ? [] : decode(record.value, valueSchema, MAX_VALUE_BYTES)
      } finally {
        cancel()
      }
    },
  }
}
