/** Migrations of the journal's JSON values. */
import type { Database } from '../database.ts'

type Json = Readonly<Record<string, unknown>>

const PAGE_SIZE = 500
const PUT_RECORD = 'INSERT OR REPLACE INTO records (campaign, key, value) VALUES (?, ?, ?)'

/** The kind of record for each table of a snapshot. */
const SNAPSHOT_TABLES = {
  tasks: 'task',
  leases: 'lease',
  nodes: 'node',
  accusations: 'accusation',
  credit: 'credit',
  unsettled: 'settlement',
}

/** Migration 6: splits each snapshot of a campaign's whole state into records. */
export function splitSnapshots(database: Database): void {
  const select = database.prepare('SELECT snapshot FROM campaigns WHERE id = ?').pluck()
  const ids = database.prepare('SELECT id FROM campaigns WHERE snapshot IS NOT NULL').pluck().all()
  for (const id of ids as string[]) putSnapshot(database, id, JSON.parse(select.get(id) as string))
  database.exec('UPDATE campaigns SET snapshot = NULL')
}

export function putSnapshot(database: Database, id: string, snapshot: Json): void {
  const put = database.prepare(PUT_RECORD)
  const { phase, cancelled, nextFresh, poolChangedAt, stuckSince } = snapshot
  put.run(id, 'campaign', JSON.stringify({ phase, cancelled, nextFresh, poolChangedAt, stuckSince }))
  for (const [table, kind] of Object.entries(SNAPSHOT_TABLES)) {
    for (const [key, value] of Object.entries(snapshot[table] as Json))
      put.run(id, `${kind}/${key}`, JSON.stringify(value))
  }
}

/** Migration 7: rewrites the configuration, tasks and nodes of every campaign. */
export function upgradeRecords(database: Database): void {
  const put = database.prepare(PUT_RECORD)
  const putConfig = database.prepare('UPDATE campaigns SET config = ? WHERE id = ?')
  const select = database.prepare(
    `SELECT key, value FROM records WHERE campaign = ? AND key > ? ORDER BY key LIMIT ${PAGE_SIZE}`,
  )
  const campaigns = database.prepare('SELECT id, config FROM campaigns').all()
  for (const row of campaigns as { id: string; config: string }[]) {
    const config = upgradeConfig(JSON.parse(row.config))
    putConfig.run(JSON.stringify(config), row.id)
    for (let after: string | undefined = ''; after !== undefined;) {
      const page = select.all(row.id, after) as { key: string; value: string }[]
      for (const { key, value } of page) {
        const [kind, id] = key.split('/')
        if (kind === 'task') put.run(row.id, key, JSON.stringify(upgradeTask(JSON.parse(value), Number(id))))
        if (kind === 'node') put.run(row.id, key, JSON.stringify(upgradeNode(JSON.parse(value), config)))
      }
      after = page.at(-1)?.key
    }
  }
}

function upgradeConfig({ audited, claims, ...config }: Json): Json {
  const graces = { failureGrace: 15_000, misfitGrace: 300_000, absenceGrace: 43_200_000 }
  return {
    ...config,
    assurance:
      (config.check && 'checked') ?? (audited && 'audited') ?? (config.adaptive && 'adaptive') ?? 'strict',
    // Every release that wrote `claims` had this version.
    minVersion: claims && '0.1.0',
    policy: { ...graces, ...(config.policy as Json) },
  }
}

function upgradeNode(node: Json, { base }: Json): Json {
  const isCurrent = (node.features as string[] | undefined)?.includes('long-tasks')
  return isCurrent ? node : { ...node, deadline: (base as Json | undefined)?.deadline }
}

function upgradeTask(task: Json, index: number): Json {
  const { leases, replicas, stragglersUntil, cpuTime, reference, outcome } = task
  const checkpoints = { agreed: task.agreedCheckpoint, unconfirmed: task.checkpoint, resumers: task.resumers }
  return {
    ...{ index, leases, replicas, stragglersUntil, cpuTime, reference, outcome },
    attempts: pickPart(task, { losses: 0, pausedUntil: 0, tried: {}, misfits: {}, failures: null }),
    checkpoints: pickPart(checkpoints, { agreed: null, unconfirmed: null, resumers: [] }),
    review: pickPart(task, {
      audit: 'undrawn',
      isSpotChecked: false,
      hasFailedAudit: false,
      hasRefereeFailed: false,
      isRecomputed: false,
      isCorrected: false,
    }),
    ...statusFields(task),
  }
}

function statusFields(task: Json): Json {
  const { single = null, delivered = null, agreed = {}, witnesses = [], dispute } = task
  const status = (task.outcome as Json | null)?.kind ?? 'open'
  if (status === 'accepted') return { status, soleLease: single, agreed, witnesses }
  if (status === 'undecidable') return { status, isWithdrawn: delivered !== null }
  return {
    status,
    wanted: task.wanted,
    replication: single === null ? { kind: task.lastReplica ?? 'quorum' } : { kind: 'single', lease: single },
    dispute: Array.isArray(dispute)
      ? { kind: 'running', leases: dispute }
      : { kind: dispute === 'over' ? 'inconclusive' : 'none' },
    needsAuditor: task.needsAuditor ?? false,
    stuckSince: task.stuckSince,
    delivered,
  }
}

/** Picks the fields that `defaults` names. Returns undefined if all have their default values, which the journal omits. */
function pickPart(source: Json, defaults: Json): Json | undefined {
  const part: Record<string, unknown> = { ...defaults }
  for (const key in part) part[key] = source[key] ?? part[key]
  return JSON.stringify(part) === JSON.stringify(defaults) ? undefined : part
}
