/** Lowers the verification of a folder's running campaigns, so that no answer is computed again. */
import type { CampaignSummaryView } from '@askee/client'
import { type Emit, note } from '../events.ts'
import type { JobHost } from '../host.ts'
import type { RunOptions } from '../options.ts'
import type { PlannedTask } from '../planning/tasks.ts'
import type { RunRecord, RunRecordEntry } from '../results/record.ts'
import { ignoreEnded } from './folder-job.ts'

/** Leaves alone a campaign that also has tasks of another run, or that is verified less than this run in any way. */
export async function lowerRunningCampaigns(
  client: JobHost,
  { options }: { readonly options: RunOptions },
  record: RunRecord,
  tasks: readonly PlannedTask[],
  running: readonly CampaignSummaryView[],
  emit: Emit,
): Promise<void> {
  if (running.length === 0) return
  const { f, engines, assurance, admit } = options
  const byName = new Map(tasks.map((task) => [task.name, task]))
  const byCampaign = Map.groupBy(record.entries, ([, { campaign }]) => campaign)
  const lower = ([name, entry]: [string, RunRecordEntry]): [string, RunRecordEntry][] => {
    const [task, sent] = [byName.get(name), entry.verification]
    if (task === undefined || sent === undefined || sent.f < f || !task.isTaskOf(entry)) return []
    if (sent.assurance !== assurance && !(sent.assurance === 'strict' && assurance === 'audited')) return []
    return [[name, { ...entry, key: task.key, verification: { ...sent, f, engines } }]]
  }
  for (const { id, admission } of running) {
    const entries = byCampaign.get(id) ?? []
    const lowered = entries.flatMap(lower)
    if (lowered.length === 0 || lowered.length < entries.length || (admit && admit !== admission)) continue
    // The record must never promise more than the agent does. If the command ends in between, the next one repeats the request.
    const changed = lowered.filter(([name, { key }]) => record.entries.get(name)?.key !== key)
    record.save(changed, { flush: true })
    await client.scheduleCampaign(id, { f, engines }).catch(ignoreEnded)
    // Omitting an option of the earlier command is enough to get here.
    const needed = engines === 'diverse' ? Math.max(2, f + 1) : f + 1
    const rule = needed === 1 ? 'a single computer decides' : `${needed} equal results decide`
    if (changed.length > 0)
      emit(
        note(
          'lowered-verification',
          `this command lowered the verification of job ${id.slice(0, 12)}: ${rule}`,
        ),
      )
  }
}
