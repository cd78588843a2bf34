import {
  AskeeError,
  type AuditEvent,
  type AuditSink,
  type Clock,
  confirmedTime,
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
import { commitInBackground, type Database, whenSynced } from '@askee/store'
import { cosign, type NoteSigner, type SignedCheckpoint } from '../checkpoint.ts'
import { rivalLogOf } from '../conflict-report.ts'
import { verifyConsistency } from '../merkle.ts'
import { type LogStartRecord, verifyLogStartRecord } from '../own/log-start-record.ts'
import { decideWitnessAdmission, EVICTION_PROTECTION_AGE_MS } from './admission.ts'
import { type ConsistencyClaim, verifyConsistencyClaim } from './claim.ts'
import type { IdentityConflictStore } from './conflict-store.ts'
import { findForkEvidence } from './evidence.ts'
import type { EvidenceStore, StoredForkEvidence } from './evidence-store.ts'
import {
  MAX_LOGS_PER_NODE,
  MAX_WITNESS_MESSAGE_BYTES,
  START_RECORD_PROTOCOL,
  STORED_CHECKPOINTS_PROTOCOL,
  STORED_CHECKPOINTS_PROTOCOL_LIMITS,
  startRecordRequestSchema,
  storedCheckpointsRequestSchema,
  WITNESS_PROTOCOL,
  WITNESS_PROTOCOL_LIMITS,
  type WitnessResponse,
  witnessRequestSchema,
} from './protocol.ts'
import { type WitnessedLog, WitnessedLogStore } from './witnessed-logs.ts'

/** Maximum number of witnessed nodes, at about 6 KiB of disk each. */
const MAX_NODES = 5_000
/** Rate limit, shared by all unknown peers, for taking on a new log, because each costs a disk write. */
const NEWCOMER_RATE = { burst: 100, perSecond: 0.1 }
/** Rate limit, over all peers, for the audit events that record that a peer has started a new log or forked one. */
const PEER_EVENT_RATE = { burst: 20, perSecond: 1 / 3_600 }
/** How long a witness keeps an ended log before it may evict it in favor of a newer log of the same node. */
const ENDED_LOG_RETENTION_MS = 90 * 86_400_000

export interface WitnessComponents {
  readonly mesh: Mesh
  readonly identity: NoteSigner
  /** The witness database, which must be opened with `WITNESS_MIGRATIONS`. */
  readonly database: Database
  /** The store of fork evidence, which must use `database`. */
  readonly evidence: EvidenceStore
  /** Receives the evidence that two computers use one identity. It must use `database`. */
  readonly conflicts?: IdentityConflictStore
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

/** Cosigns other nodes' checkpoints after verifying a consistency proof, and stores the last one of each log. */
export interface Witness extends Startable {
  /** The last checkpoint that this witness cosigned for each of a node's logs, newest log first. */
  kept(node: NodeId): string[]
  watched(): number
}

export function createWitness(components: WitnessComponents, init: WitnessInit = {}): Witness {
  const { mesh, identity, database, evidence, conflicts, audit, clock, logger } = components
  const { maxNodes = MAX_NODES, newcomers = NEWCOMER_RATE } = init
  const store = new WitnessedLogStore(database)
  const mayAdd = createTokenBucket(clock, newcomers)
  const mayLogRestart = createTokenBucket(clock, PEER_EVENT_RATE)
  const mayLogUnrelated = createTokenBucket(clock, PEER_EVENT_RATE)
  const cleanup: (() => void)[] = []

  const isConsented = (node: NodeId): boolean => components.isConsented?.(node) ?? false
  /** Whether this node has a live consent with `node`, or has witnessed its log for at least a day. */
  const isPartner = (node: NodeId): boolean =>
    isConsented(node) || store.witnessedFor(node) >= EVICTION_PROTECTION_AGE_MS
  const kept = (node: NodeId): string[] =>
    store
      .of(node)
      .slice(0, MAX_LOGS_PER_NODE)
      .map(({ note }) => note)

  /** A cosignature is sent only when its checkpoint is on disk. */
  async function handle(request: MeshRequest): Promise<WitnessResponse> {
    const response = respond(request)
    await whenSynced(components.database)
    return response
  }

  function respond(request: MeshRequest): WitnessResponse {
    const body = decode(request.body, witnessRequestSchema, MAX_WITNESS_MESSAGE_BYTES)
    const claim = verifyConsistencyClaim(body.claim)
    const { origin, log } = claim.checkpoint
    if (origin !== request.from) {
      throw new AskeeError('audit/origin', `${request.from} asks for the log of ${origin}`)
    }
    const logs = store.of(origin)
    const stored = logs.find((one) => one.log === log)
    const isEnded = stored !== undefined && stored.ended !== null
    const reported = rivalLogOf(claim.checkpoint)
    // An agent compares its log with this witness before it asks, so one that was merely restored never continues an ended log.
    const rival = reported ?? (isEnded ? logs[0]?.log : undefined)
    if (rival !== undefined) {
      const bytes = isEnded && startRecordOf(origin, rival)
      const { at: began = null, reason = null } = bytes ? verifyLogStartRecord(bytes) : {}
      const report = reported === undefined ? null : claim.checkpoint.note
      conflicts?.add({ node: origin, log, rival, began, reason, report })
      throw new AskeeError('audit/ended', `the owner of ${origin} ended this log`)
    }
    if (evidence.has(origin, log)) throw forkError(origin)
    return stored ? extendLog(claim, stored) : startLog(claim.checkpoint, body.beginning, logs)
  }

  function startRecordOf(node: NodeId, log: string): Uint8Array | null {
    const bytes = store.of(node).find((one) => one.log === log)?.beginning
    return bytes ? Uint8Array.from(bytes) : null
  }

  /** Adds the node's conflict report, from which the computer with the newer log learns of the other one. */
  function notesFor(node: NodeId): string[] {
    const report = conflicts?.of(node)?.report
    return report ? [...kept(node).slice(0, MAX_LOGS_PER_NODE - 1), report] : kept(node)
  }

  function extendLog(claim: ConsistencyClaim, { size, root, note }: WitnessedLog): WitnessResponse {
    const { checkpoint, from, proof } = claim
    const fork = findForkEvidence(note, claim)
    if (fork !== undefined) {
      evidence.add(fork, mesh.self)
      throw forkError(checkpoint.origin)
    }
    if (size !== from) return { state: 'known', size, note }
    if (!verifyConsistency(size, Uint8Array.from(root), checkpoint.size, checkpoint.root, proof)) {
      throw forkError(checkpoint.origin)
    }
    // Skip the write for a repeated request.
    if (note !== checkpoint.note)
      commitInBackground(components.database, () => store.update(checkpoint, clock.now()))
    return { state: 'cosigned', line: cosign(identity, checkpoint.text, clock.now()) }
  }

  /** Handles a cosignature request for a log that this witness has not seen before. */
  function startLog(
    checkpoint: SignedCheckpoint,
    statement: Uint8Array | null,
    logs: WitnessedLog[],
  ): WitnessResponse {
    if (statement === null) return { state: 'unknown' }
    const startRecord = verifyLogStartRecord(statement)
    if (startRecord.node !== checkpoint.origin || startRecord.log !== checkpoint.log) {
      throw new AskeeError('audit/beginning', 'the statement is about another log')
    }
    // A node has one active log, which ends only by a start record that lists it. No log is dropped silently.
    const open = logs.find((one) => one.ended === null && one.log !== '')
    if (open !== undefined && !startRecord.former.some((named) => named.log === open.log)) {
      return { state: 'known', size: open.size, note: open.note }
    }
    if (logs.length === 0) admit(checkpoint.origin)
    else replaceLog(startRecord, logs)
    commitInBackground(components.database, () => store.add(checkpoint, statement, clock.now()))
    return { state: 'cosigned', line: cosign(identity, checkpoint.text, clock.now()) }
  }

  function admit(node: NodeId): void {
    const newcomer = isConsented(node) ? 'consented' : 'stranger'
    if (newcomer === 'stranger' && !mayAdd()) throw fullError()
    const isProtected = (entry: NodeId): boolean => mesh.isConnected(entry) || isConsented(entry)
    const admission = decideWitnessAdmission(store.nodes(), newcomer, maxNodes, isProtected)
    if (admission.state === 'refused') throw fullError()
    if (admission.evict !== null) store.remove(admission.evict)
  }

  /** Checks that a node's new and previous logs have the same owner. At `MAX_LOGS_PER_NODE`, evicts the node's oldest log. */
  function replaceLog({ owner, node, log, reason }: LogStartRecord, logs: readonly WitnessedLog[]): void {
    const [last] = logs.flatMap(({ beginning }) => beginning ?? [])
    const before = last && verifyLogStartRecord(Uint8Array.from(last)).owner
    if (before !== undefined && before !== owner) {
      const text = `the logs of ${node} were started by ${before}, not by ${owner}`
      throw new AskeeError('audit/beginning', text)
    }
    if (logs.length >= MAX_LOGS_PER_NODE) {
      const oldest = logs.at(-1) as WitnessedLog
      if (oldest.ended === null || confirmedTime(clock) - oldest.ended < ENDED_LOG_RETENTION_MS) {
        const text = `${node} has already started ${logs.length} logs: wait, or ask another witness`
        throw new AskeeError('audit/witness-full', text)
      }
      store.remove(node, oldest.log)
    }
    const { size = 0, log: former = '' } = logs[0] ?? {}
    logger.debug({ node, log, size, reason }, 'a peer started a new log')
    // Unknown peers cannot grow this node's audit log.
    if (!isPartner(node) || !mayLogRestart()) return
    logger.warn({ node, log, size, reason }, 'a peer started a new log')
    const content = { log, former, size, reason }
    void append({ action: 'audit.peer-began-anew', subject: node, outcome: 'done', content })
  }

  /** Records fork evidence in the audit log. Evidence against other nodes that are not partners is rate limited. */
  function logEvidence(stored: StoredForkEvidence): void {
    const { node, log, kind, source } = stored
    const done = (): void => evidence.markLogged(stored)
    const content = { log, kind, source }
    if (node !== mesh.self && !isPartner(node) && !mayLogUnrelated()) done()
    else void append({ action: 'audit.peer-contradicted', subject: node, outcome: 'failed', content }, done)
  }

  /** Appends to the audit log, calls `done` after a successful write, and never throws. */
  async function append(event: AuditEvent, done?: () => void): Promise<void> {
    try {
      await audit.append(event)
      done?.()
    } catch (error) {
      logger.error({ error: errorText(error) }, `${event.action} could not be written to the audit log`)
    }
  }

  return {
    async start() {
      cleanup.push(
        mesh.handle(WITNESS_PROTOCOL, WITNESS_PROTOCOL_LIMITS, async (request) =>
          encode(await handle(request)),
        ),
        mesh.handle(
          STORED_CHECKPOINTS_PROTOCOL,
          STORED_CHECKPOINTS_PROTOCOL_LIMITS,
          async ({ from, body }) => {
            decode(body, storedCheckpointsRequestSchema, STORED_CHECKPOINTS_PROTOCOL_LIMITS.maxRequestBytes)
            return encode({ notes: notesFor(from) })
          },
        ),
        mesh.handle(START_RECORD_PROTOCOL, STORED_CHECKPOINTS_PROTOCOL_LIMITS, async ({ from, body }) => {
          const { log } = decode(
            body,
            startRecordRequestSchema,
            STORED_CHECKPOINTS_PROTOCOL_LIMITS.maxRequestBytes,
          )
          return encode({ beginning: startRecordOf(from, log) })
        }),
        evidence.onNew(logEvidence),
      )
      for (const stored of evidence.listUnlogged()) logEvidence(stored)
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
    },
    kept,
    watched: () => store.nodes().length,
  }
}

function fullError(): AskeeError {
  return new AskeeError('audit/witness-full', 'this computer accepts no more logs now: ask another witness')
}

function forkError(node: NodeId): AskeeError {
  const text = `the log of ${node} has two histories: this computer no longer cosigns it`
  return new AskeeError('audit/contradiction', text)
}
