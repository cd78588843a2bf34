import {
  AskeeError,
  type AuditSink,
  type Clock,
  createTokenBucket,
  decode,
  encode,
  errorText,
  type Logger,
  type Mesh,
  type MeshRequest,
  type NodeId,
  type Startable,
} from '@askee/core'
import type { Database } from '@askee/store'
import { cosign, type NoteSigner, type SignedCheckpoint } from '../checkpoint.ts'
import { verifyConsistency } from '../merkle.ts'
import { type LogStartRecord, verifyLogStartRecord } from '../own/log-start-record.ts'
import { decideWitnessAdmission, EVICTION_PROTECTION_AGE_MS } from './admission.ts'
import { type ConsistencyClaim, verifyConsistencyClaim } from './claim.ts'
import { findForkEvidence } from './evidence.ts'
import type { EvidenceStore, StoredForkEvidence } from './evidence-store.ts'
import {
  MAX_LOGS_PER_NODE,
  MAX_WITNESS_MESSAGE_BYTES,
  STORED_CHECKPOINTS_PROTOCOL,
  STORED_CHECKPOINTS_PROTOCOL_LIMITS,
  storedCheckpointsRequestSchema,
  WITNESS_PROTOCOL,
  WITNESS_PROTOCOL_LIMITS,
  type WitnessResponse,
  witnessRequestSchema,
} from './protocol.ts'
import { type WitnessedLog, WitnessedLogStore } from './witnessed-logs.ts'

/** Maximum number of witnessed nodes, at about 6 KiB of disk each. */
const MAX_NODES = 5_000
/**
 * Limits how often this witness takes on the log of an unknown peer, because each new log costs a disk write. All unknown peers
 * share this limit.
 */
const NEWCOMER_RATE = { burst: 100, perSecond: 0.1 }
/** Rate limit, over all peers, for the audit events that record that a peer has started a new log or forked one. */
const PEER_EVENT_RATE = { burst: 20, perSecond: 1 / 3_600 }
/**
 * How long a witness keeps a log after the log has ended. After that, the witness may evict it to make room for a newer log of
 * the same node.
 */
const ENDED_LOG_RETENTION_MS = 90 * 86_400_000

export interface WitnessComponents {
  readonly mesh: Mesh
  readonly identity: NoteSigner
  /** The witness database, which must be opened with `WITNESS_MIGRATIONS`. */
  readonly database: Database
  /** The store of fork evidence, which must use `database`. */
  readonly evidence: EvidenceStore
  /** Receives an audit event when a peer starts a new log or forks one. */
  readonly audit: AuditSink
  /** Whether this node has a live consent with the given node. If so, the witness never evicts that node's checkpoints. */
  readonly isConsented?: (node: NodeId) => boolean
  readonly clock: Clock
  readonly logger: Logger
}

export interface WitnessInit {
  readonly maxNodes?: number
  readonly newcomers?: { readonly burst: number; readonly perSecond: number }
}

/**
 * Cosigns other nodes' checkpoints after verifying a consistency proof, and stores the last one of each log.
 */
export interface Witness extends Startable {
  /** The last checkpoint that this witness cosigned for each of a node's logs, newest log first. */
  kept(node: NodeId): string[]
  watched(): number
}

export function createWitness(components: WitnessComponents, init: WitnessInit = {}): Witness {
  return new LogWitness(components, init)
}

class LogWitness implements Witness {
  readonly #components: WitnessComponents
  readonly #maxNodes: number
  readonly #logs: WitnessedLogStore
  readonly #mayAdd: () => boolean
  readonly #mayLogRestart: () => boolean
  readonly #mayLogUnrelated: () => boolean
  readonly #cleanup: (() => void)[] = []

  constructor(
    components: WitnessComponents,
    { maxNodes = MAX_NODES, newcomers = NEWCOMER_RATE }: WitnessInit,
  ) {
    this.#components = components
    this.#maxNodes = maxNodes
    this.#logs = new WitnessedLogStore(components.database)
    this.#mayAdd = createTokenBucket(components.clock, newcomers)
    this.#mayLogRestart = createTokenBucket(components.clock, PEER_EVENT_RATE)
    this.#mayLogUnrelated = createTokenBucket(components.clock, PEER_EVENT_RATE)
  }

  async start(): Promise<void> {
    const { mesh, evidence } = this.#components
    this.#cleanup.push(
      mesh.handle(WITNESS_PROTOCOL, WITNESS_PROTOCOL_LIMITS, async (request) =>
        encode(this.#handle(request)),
      ),
      mesh.handle(STORED_CHECKPOINTS_PROTOCOL, STORED_CHECKPOINTS_PROTOCOL_LIMITS, async ({ from, body }) => {
        decode(body, storedCheckpointsRequestSchema, STORED_CHECKPOINTS_PROTOCOL_LIMITS.maxRequestBytes)
        return encode({ notes: this.kept(from) })
      }),
      evidence.onNew((stored) => this.#logEvidence(stored)),
    )
    for (const stored of evidence.untold()) this.#logEvidence(stored)
  }

  async stop(): Promise<void> {
    for (const clean of this.#cleanup.splice(0)) clean()
  }

  kept(node: NodeId): string[] {
    return this.#logs
      .of(node)
      .map(({ note }) => note)
      .slice(0, MAX_LOGS_PER_NODE)
  }

  watched(): number {
    return this.#logs.nodes().length
  }

  #handle(request: MeshRequest): WitnessResponse {
    const { claim: bytes, beginning: startRecord } = decode(
      request.body,
      witnessRequestSchema,
      MAX_WITNESS_MESSAGE_BYTES,
    )
    const claim = verifyConsistencyClaim(bytes)
    const { checkpoint } = claim
    const { origin, log } = checkpoint
    if (origin !== request.from) {
      throw new AskeeError('audit/origin', `${request.from} asks for the log of ${origin}`)
    }
    if (this.#components.evidence.has(origin, log)) throw forkError(origin)
    const logs = this.#logs.of(origin)
    const stored = logs.find((one) => one.log === log)
    if (stored === undefined) return this.#startLog(checkpoint, startRecord, logs)
    if (stored.ended !== null) throw new AskeeError('audit/ended', `the owner of ${origin} ended this log`)
    return this.#extendLog(claim, stored)
  }

  #extendLog(claim: ConsistencyClaim, stored: WitnessedLog): WitnessResponse {
    const { checkpoint, from, proof } = claim
    const evidence = findForkEvidence(stored.note, claim)
    if (evidence !== undefined) {
      this.#components.evidence.add(evidence, this.#components.mesh.self)
      throw forkError(checkpoint.origin)
    }
    if (stored.size !== from) return { state: 'known', size: stored.size, note: stored.note }
    const root = Uint8Array.from(stored.root)
    if (!verifyConsistency(stored.size, root, checkpoint.size, checkpoint.root, proof)) {
      throw forkError(checkpoint.origin)
    }
    // Skip the write for a repeated request.
    if (stored.note !== checkpoint.note) this.#logs.update(checkpoint, this.#components.clock.now())
    return this.#cosign(checkpoint)
  }

  /** Handles a cosignature request for a log that this witness has not seen before. */
  #startLog(
    checkpoint: SignedCheckpoint,
    statement: Uint8Array | null,
    logs: readonly WitnessedLog[],
  ): WitnessResponse {
    if (statement === null) return { state: 'unknown' }
    const startRecord = verifyLogStartRecord(statement)
    const { origin, log } = checkpoint
    if (startRecord.node !== origin || startRecord.log !== log) {
      throw new AskeeError('audit/beginning', 'the statement is about another log')
    }
    // A node has one active log, which ends only by a start record that lists it. No log is dropped silently.
    const open = logs.find((one) => one.ended === null && one.log !== '')
    if (open !== undefined && !startRecord.former.some((named) => named.log === open.log)) {
      return { state: 'known', size: open.size, note: open.note }
    }
    if (logs.length === 0) this.#admit(origin)
    else this.#replaceLog(startRecord, logs)
    this.#logs.add(checkpoint, statement, this.#components.clock.now())
    return this.#cosign(checkpoint)
  }

  #admit(node: NodeId): void {
    const { mesh } = this.#components
    const newcomer = this.#isConsented(node) ? 'consented' : 'stranger'
    if (newcomer === 'stranger' && !this.#mayAdd()) throw fullError()
    const connected = new Set(mesh.peers())
    const isProtected = (entry: NodeId): boolean => connected.has(entry) || this.#isConsented(entry)
    const admission = decideWitnessAdmission(this.#logs.nodes(), newcomer, this.#maxNodes, isProtected)
    if (admission.state === 'refused') throw fullError()
    if (admission.evict !== null) this.#logs.remove(admission.evict)
  }

  /**
   * Checks that a node's new log has the same owner as the node's previous log. Evicts the node's oldest log if the witness
   * already stores `MAX_LOGS_PER_NODE` logs of that node.
   */
  #replaceLog({ owner, node, log, reason }: LogStartRecord, logs: readonly WitnessedLog[]): void {
    const { clock } = this.#components
    const [last] = logs.flatMap(({ beginning: startRecord }) => startRecord ?? [])
    const before = last === undefined ? undefined : verifyLogStartRecord(Uint8Array.from(last)).owner
    if (before !== undefined && before !== owner) {
      throw new AskeeError(
        'audit/beginning',
        `the logs of ${node} were started by ${before}, not by ${owner}`,
      )
    }
    if (logs.length >= MAX_LOGS_PER_NODE) {
      const oldest = logs.at(-1) as WitnessedLog
      if (oldest.ended === null || clock.now() - oldest.ended < ENDED_LOG_RETENTION_MS) {
        throw new AskeeError(
          'audit/witness-full',
          `${node} has already started ${logs.length} logs: wait, or ask another witness`,
        )
      }
      this.#logs.remove(node, oldest.log)
    }
    const size = logs[0]?.size ?? 0
    const former = logs[0]?.log ?? ''
    this.#components.logger.debug({ node, log, size, reason }, 'a peer started a new log')
    // Unknown peers cannot grow this node's audit log.
    if (!this.#isPartner(node) || !this.#mayLogRestart()) return
    this.#components.logger.warn({ node, log, size, reason }, 'a peer started a new log')
    void this.#appendEvent('audit.peer-began-anew', node, 'done', { log, former, size, reason })
  }

  #cosign({ text }: SignedCheckpoint): WitnessResponse {
    const { identity, clock } = this.#components
    return { state: 'cosigned', line: cosign(identity, text, clock.now()) }
  }

  /**
   * Records fork evidence in the audit log. Evidence against another node that fails `#isPartner` is recorded only up to a rate
   * limit.
   */
  #logEvidence(stored: StoredForkEvidence): void {
    const { node, log, kind, source } = stored
    const { evidence, mesh } = this.#components
    if (node !== mesh.self && !this.#isPartner(node) && !this.#mayLogUnrelated()) {
      evidence.markTold(stored)
      return
    }
    void this.#appendEvent('audit.peer-contradicted', node, 'failed', { log, kind, source }, () =>
      evidence.markTold(stored),
    )
  }

  /** Whether this node has a live consent with `node`, or has witnessed its log for at least a day. */
  #isPartner(node: NodeId): boolean {
    return this.#isConsented(node) || this.#logs.witnessedFor(node) >= EVICTION_PROTECTION_AGE_MS
  }

  #isConsented(node: NodeId): boolean {
    return this.#components.isConsented?.(node) ?? false
  }

  /**
   * Appends to the audit log and never throws.
   * @param done called after a successful write
   */
  async #appendEvent(
    action: `audit.${string}`,
    subject: NodeId,
    outcome: 'done' | 'failed',
    content: Record<string, string | number>,
    done = (): void => {},
  ): Promise<void> {
    const { audit, logger } = this.#components
    try {
      await audit.append({ action, subject, outcome, content })
      done()
    } catch (error) {
      logger.error({ error: errorText(error) }, `${action} could not be written to the audit log`)
    }
  }
}

function fullError(): AskeeError {
  return new AskeeError('audit/witness-full', 'this node accepts no more logs now: ask another witness')
}

function forkError(node: NodeId): AskeeError {
  return new AskeeError(
    'audit/contradiction',
    `the log of ${node} has two histories: this node no longer cosigns it`,
  )
}
