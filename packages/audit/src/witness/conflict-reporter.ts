import {
  encode,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timers,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import { verifyAuditCheckpoint } from '../checkpoint.ts'
import { signConflictReport } from '../conflict-report.ts'
import type { AuditLog } from '../log.ts'
import type { LogHealthTracker } from '../own/log-health.ts'
import type { LogStartStore } from '../own/log-start-store.ts'
import { createBackgroundTasks } from './background.ts'
import { signConsistencyClaim } from './claim.ts'
import { MAX_WITNESS_MESSAGE_BYTES, refusalCodeOf, WITNESS_PROTOCOL } from './protocol.ts'

/** Interval between attempts to reach the partners that have not received the report. */
const RETRY_MS: Milliseconds = 10_000

export interface ConflictReporterComponents {
  readonly log: AuditLog
  readonly beginnings: LogStartStore
  readonly health: LogHealthTracker
  readonly identity: Identity
  readonly mesh: Mesh
  /** Whether the peer is a project or a volunteer of this node. */
  readonly isPartner: (peer: NodeId) => boolean
  readonly timers: Timers
  readonly logger: Logger
}

/** While the alarm `audit/copied` is open, reports the other computer's log to each connected partner, witness or not. */
export function createConflictReporter(components: ConflictReporterComponents): Startable {
  const { log, beginnings, health, identity, mesh, isPartner, timers, logger } = components
  const tasks = createBackgroundTasks(logger, 'a copy of this identity could not be reported')
  /** The rival log that was last reported to each connected peer. */
  const reported = new Map<NodeId, string>()

  async function send(peer: NodeId, rival: string, body: Uint8Array): Promise<void> {
    reported.set(peer, rival)
    try {
      const options = { maxResponseBytes: MAX_WITNESS_MESSAGE_BYTES, signal: tasks.signal }
      await mesh.request(peer, WITNESS_PROTOCOL, body, options)
    } catch (error) {
      // A peer that received the report refuses to cosign it.
      if (refusalCodeOf(error) === 'audit/ended') return
      reported.delete(peer)
      logger.debug({ peer, error: errorText(error) }, 'a partner did not receive a conflict report')
    }
  }

  async function report(): Promise<void> {
    const seen = health.alarms().findLast(({ code, note }) => code === 'audit/copied' && note !== null)?.note
    if (!seen) return
    const rival = verifyAuditCheckpoint(seen).log
    const peers = mesh.peers().filter((peer) => reported.get(peer) !== rival && isPartner(peer))
    if (peers.length === 0) return
    const note = signConflictReport(identity, log, beginnings.current().log, rival)
    const claim = signConsistencyClaim(identity, { note, from: 0, root: log.root(0), proof: [] })
    const body = encode({ claim, beginning: null })
    await Promise.all(peers.map((peer) => send(peer, rival, body)))
  }

  return {
    async start() {
      tasks.cleanup.push(
        health.onAlarm(() => tasks.track(report())),
        timers.every(RETRY_MS, () => tasks.track(report())),
        mesh.onPeer((peer) => reported.delete(peer)),
      )
    },
    stop: tasks.stop,
  }
}
