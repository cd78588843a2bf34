import { verifyReceipts } from '@askee/compute-protocol/documents'
import type { CampaignId, LeaseId, NodeId } from '@askee/core'
import type { Database } from '@askee/store'
import { applyCoordinatorEvent } from '../coordinator/machine.ts'
import { initialCoordinatorState, serializeStateRecords } from '../coordinator/records.ts'
import type { TrackedState } from '../coordinator/state/context.ts'
import type { CoordinatorEvent, EventOf } from '../coordinator/state/events.ts'
import type { CoordinatorState, LeaseRecord } from '../coordinator/state/state.ts'
import type { StateRecordKey } from '../coordinator/state/types.ts'
import { putLease, updateCampaign, updateTask } from '../coordinator/state/updates.ts'

/**
 * Migrates version 1 of the journal, which stored events and replayed them at every start. Every accepted result is recovered,
 * even if the assignment rules have changed, because the workers' signed receipts say which task each lease was for. Leases
 * without a receipt are reassigned.
 */
export function migrateEventJournal(database: Database): void {
  const campaigns = database.prepare('SELECT id, config FROM campaigns WHERE snapshot IS NULL').all()
  const insert = database.prepare('INSERT INTO records (campaign, key, value) VALUES (?, ?, ?)')
  for (const row of campaigns as { id: CampaignId; config: string }[]) {
    const state = initialCoordinatorState(JSON.parse(row.config))
    const changes = replayEvents(database, row.id, state)
    for (const { key, value } of serializeStateRecords(state, changes)) {
      if (value !== null) insert.run(row.id, key, value)
    }
  }
  database.exec('DROP TABLE events')
}

/** Applies a campaign's stored events to `state`, and returns the parts of the state that changed. */
function replayEvents(
  database: Database,
  campaign: CampaignId,
  state: CoordinatorState,
): Set<StateRecordKey> {
  const changes = new Set<StateRecordKey>(['campaign'])
  const tracked: TrackedState = { state, changes }
  const commitments = new Map<LeaseId, Pick<LeaseRecord, 'commitment' | 'committedAt'>>()
  const revealed = new Set<LeaseId>()

  function tasksIn(document: string, node: NodeId): Map<LeaseId, number> {
    const select = database.prepare('SELECT document FROM documents WHERE campaign = ? AND digest = ?')
    const bytes = select.pluck().get(campaign, document) as Uint8Array | undefined
    const receipts = bytes ? verifyReceipts(Uint8Array.from(bytes), node).value.receipts : []
    return new Map(receipts.map(({ lease, task }) => [lease, task]))
  }

  /** Recreates the leases that a `revealed` event refers to, in the state that they had just before the event. */
  function restoreLeases({ node, document, now, reveals }: EventOf<'revealed'>): void {
    const tasks = tasksIn(document, node)
    for (const { lease: id } of reveals) {
      const index = tasks.get(id)
      const committed = commitments.get(id)
      const task = index === undefined ? undefined : state.tasks[index]
      if (index === undefined || task === undefined || committed === undefined || revealed.has(id)) continue
      // The node lost a lease and was given the task again. It still has only one vote.
      if (task.leases.some((other) => state.leases.get(other)?.node === node)) continue
      revealed.add(id)
      const { engine = null, consent = '' } = state.nodes[node] ?? {}
      const assigned = { id, task: index, node, engine, consent, issued: committed.committedAt }
      putLease(tracked, id, {
        ...assigned,
        stage: 'asked',
        ...committed,
        askedAt: now,
        vote: null,
        receipt: null,
      })
      updateTask(tracked, task, { leases: [...task.leases, id], replicas: task.replicas + 1 })
      updateCampaign(tracked, { nextFresh: Math.max(state.nextFresh, index + 1) })
    }
  }

  function replay(event: CoordinatorEvent): void {
    if (event.type === 'committed') {
      for (const { lease, hash } of event.commits) {
        const commitment = { hash, document: event.document }
        if (!commitments.has(lease)) commitments.set(lease, { commitment, committedAt: event.now })
      }
    } else if (event.type === 'revealed') restoreLeases(event)
    // The other events assigned or lost leases, and left no state worth recovering.
    if (!['revealed', 'offered', 'departed', 'settled', 'cancelled'].includes(event.type)) return
    for (const key of applyCoordinatorEvent(state, event).changes) changes.add(key)
  }

  const rows = database.prepare('SELECT events FROM events WHERE campaign = ? ORDER BY sequence')
  for (const { events } of rows.iterate(campaign) as Iterable<{ events: string }>) {
    for (const event of JSON.parse(events) as CoordinatorEvent[]) replay(event)
  }
  return changes
}
