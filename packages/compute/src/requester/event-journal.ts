import type { CampaignId, LeaseId, NodeId } from '@askee/core'
import type { Database } from '@askee/store'
import type { CoordinatorEvent } from '../coordinator/events.ts'
import { applyCoordinatorEvent } from '../coordinator/machine.ts'
import { serializeStateRecords } from '../coordinator/records.ts'
import {
  type CoordinatorConfig,
  type CoordinatorState,
  initialCoordinatorState,
  type LeaseRecord,
} from '../coordinator/state.ts'
import type { StateRecordKey } from '../coordinator/types.ts'
import { verifyReceipts } from '../protocol/documents.ts'

type Of<Type extends CoordinatorEvent['type']> = CoordinatorEvent & { type: Type }

/**
 * Migrates version 1 of the journal, which stored events and replayed them at every start. Every accepted result is recovered,
 * even if the assignment rules have changed, because the workers' signed receipts say which task each lease was for. Leases
 * without a receipt are reassigned.
 */
export function migrateEventJournal(database: Database): void {
  const campaigns = database.prepare('SELECT id, config FROM campaigns WHERE snapshot IS NULL').all()
  const insert = database.prepare('INSERT INTO records (campaign, key, value) VALUES (?, ?, ?)')
  for (const row of campaigns as { id: CampaignId; config: string }[]) {
    const { state, changes } = new EventReader(database, row.id, JSON.parse(row.config)).read()
    for (const { key, value } of serializeStateRecords(state, changes)) {
      if (value !== null) insert.run(row.id, key, value)
    }
  }
  database.exec('DROP TABLE events')
}

class EventReader {
  readonly state: CoordinatorState
  readonly changes = new Set<StateRecordKey>(['campaign'])
  readonly #database: Database
  readonly #campaign: CampaignId
  readonly #commitments = new Map<LeaseId, Pick<LeaseRecord, 'commitment' | 'committedAt'>>()
  readonly #revealed = new Set<LeaseId>()

  constructor(database: Database, campaign: CampaignId, config: CoordinatorConfig) {
    this.#database = database
    this.#campaign = campaign
    this.state = initialCoordinatorState(config)
  }

  read(): this {
    const rows = this.#database.prepare('SELECT events FROM events WHERE campaign = ? ORDER BY sequence')
    for (const { events } of rows.iterate(this.#campaign) as Iterable<{ events: string }>) {
      for (const event of JSON.parse(events) as CoordinatorEvent[]) this.#take(event)
    }
    return this
  }

  #take(event: CoordinatorEvent): void {
    switch (event.type) {
      case 'committed':
        for (const { lease, hash } of event.commits) {
          const commitment = { hash, document: event.document }
          if (!this.#commitments.has(lease))
            this.#commitments.set(lease, { commitment, committedAt: event.now })
        }
        return
      case 'revealed':
        this.#restoreLeases(event)
        break
      case 'offered':
      case 'departed':
      case 'settled':
      case 'cancelled':
        break
      default:
        // The other events assigned or lost leases, and left no state worth recovering.
        return
    }
    for (const key of applyCoordinatorEvent(this.state, event).changes) this.changes.add(key)
  }

  /** Recreates the leases that a `revealed` event refers to, in the state that they had just before the event. */
  #restoreLeases({ node, document, now, reveals }: Of<'revealed'>): void {
    const tasks = this.#tasksIn(document, node)
    for (const { lease: id } of reveals) {
      const index = tasks.get(id)
      const committed = this.#commitments.get(id)
      const task = index === undefined ? undefined : this.state.tasks[index]
      if (index === undefined || task === undefined || committed === undefined || this.#revealed.has(id))
        continue
      // The node lost a lease and was given the task again. It still has only one vote.
      if (task.leases.some((other) => this.state.leases.get(other)?.node === node)) continue
      this.#revealed.add(id)
      const { engine = null, consent = '' } = this.state.nodes[node] ?? {}
      this.state.leases.set(id, {
        ...{ id, task: index, node, engine, consent, issued: committed.committedAt, stage: 'asked' },
        ...{ ...committed, askedAt: now, vote: null, receipt: null },
      })
      task.leases.push(id)
      task.replicas++
      this.changes.add(`task/${index}`)
      this.state.nextFresh = Math.max(this.state.nextFresh, index + 1)
    }
  }

  #tasksIn(document: string, node: NodeId): Map<LeaseId, number> {
    const bytes = this.#database
      .prepare('SELECT document FROM documents WHERE campaign = ? AND digest = ?')
      .pluck()
      .get(this.#campaign, document) as Uint8Array | undefined
    if (bytes === undefined) return new Map()
    const { receipts } = verifyReceipts(Uint8Array.from(bytes), node).value
    return new Map(receipts.map(({ lease, task }) => [lease, task]))
  }
}
