import type { Database } from '../database.ts'

interface Task {
  status: string
  leases?: string[]
  checkpoints?: { unconfirmed?: object | null }
  witnesses?: { isResumed?: true }[]
  wanted?: number
  replication?: { kind: string; lease?: string }
  dispute?: { kind: string; leases?: string[] }
}

interface Lease {
  task: number
  node: string
  stage: string
  away?: true
}

interface Config {
  f: number
  base?: { hasLessMemory?: boolean }
}

/**
 * Migration 14: removes the leases whose results would mislead today's verification, so that their tasks are assigned again.
 * Their node may have resumed from a checkpoint that no other node confirmed, or may have run with too little memory because it
 * could not read the manifest's extension.
 */
export function reopenUnverifiableTasks(database: Database): void {
  const campaigns = database.prepare('SELECT id, config FROM campaigns').all()
  for (const { id, config } of campaigns as { id: string; config: string }[])
    reopenTasksOf(openRecords(database, id), JSON.parse(config))
  database.exec(`
    UPDATE campaigns SET config = json_remove(config, '$.base');
    UPDATE records SET value = json_remove(value, '$.deadline') WHERE key GLOB 'node/*';
    UPDATE records SET value = json_remove(value, '$.checkpoints.unconfirmed')
      WHERE key GLOB 'task/*' AND value LIKE '%"unconfirmed"%';
  `)
}

function openRecords(database: Database, campaign: string) {
  const select = database.prepare('SELECT value FROM records WHERE campaign = ? AND key = ?').pluck()
  const put = database.prepare('UPDATE records SET value = ? WHERE campaign = ? AND key = ?')
  const remove = database.prepare('DELETE FROM records WHERE campaign = ? AND key = ?')
  const find = database
    .prepare('SELECT key FROM records WHERE campaign = ? AND key GLOB ? AND value GLOB ?')
    .pluck()
  return {
    get: <T>(key: string): T | null =>
      JSON.parse((select.get(campaign, key) as string | undefined) ?? 'null'),
    put: (key: string, value: object): void => void put.run(JSON.stringify(value), campaign, key),
    remove: (key: string): void => void remove.run(campaign, key),
    /** The keys that match a pattern, and whose JSON matches another. */
    keys: (key: string, value = '*'): string[] => find.all(campaign, key, value) as string[],
  }
}

function reopenTasksOf(records: ReturnType<typeof openRecords>, { f, base }: Config): void {
  for (const key of records.keys('lease/*')) {
    const lease = records.get<Lease>(key) as Lease
    const task = records.get<Task>(`task/${lease.task}`)
    const node = records.get<{ features?: string[]; inFlight: number }>(`node/${lease.node}`)
    const hadLessMemory = base?.hasLessMemory && !node?.features?.includes('long-tasks')
    if (task === null || !(task.checkpoints?.unconfirmed || hadLessMemory)) continue
    const id = key.slice('lease/'.length)
    records.remove(key)
    if (node !== null && lease.stage === 'live' && !lease.away)
      records.put(`node/${lease.node}`, { ...node, inFlight: node.inFlight - 1 })
    task.leases = task.leases?.filter((other) => other !== id) ?? []
    if (task.replication?.lease === id)
      Object.assign(task, { replication: { kind: 'quorum' }, wanted: f + 1 })
    if (task.dispute?.leases?.includes(id)) task.dispute = { kind: 'none' }
    records.put(`task/${lease.task}`, task)
  }
  // An accepted task may be reopened later. Its voters must not be accused then.
  for (const key of records.keys('task/*', '*"unconfirmed":{*')) {
    const task = records.get<Task>(key) as Task
    for (const witness of task.witnesses ?? []) witness.isResumed = true
    records.put(key, task)
  }
}
