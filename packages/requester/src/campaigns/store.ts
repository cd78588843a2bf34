import type { CampaignId } from '@askee/core'
import type { CampaignRequest } from '../api.ts'
import { initialCoordinatorState, serializeStateRecords } from '../coordinator/records.ts'
import type { CoordinatorState } from '../coordinator/state/state.ts'
import type { Services } from '../services.ts'
import type { prepareCampaign } from './draft.ts'
import { inheritFromJob } from './jobs.ts'

/**
 * Writes a new campaign to the journal, as a part of its job.
 * @returns its first state, and the job's earlier campaigns in which it has replaced tasks
 */
export async function storeCampaign(
  { ctx: { run }, journal, queue }: Services,
  { signed, submitted, blobs, config }: Awaited<ReturnType<typeof prepareCampaign>>,
  { idempotencyKey, taskNames, calls, ...request }: CampaignRequest,
): Promise<{ readonly state: CoordinatorState; readonly replaced: readonly CampaignId[] }> {
  const { id } = signed
  const earlier = queue.campaignsOf(request.job?.id)
  const { held, ...inherited } = inheritFromJob(request, earlier)
  const state = {
    ...initialCoordinatorState({ ...config, ...inherited }),
    ...(held && { isHeld: true as const }),
  }
  let replaced: CampaignId[] = []
  const joinJob = (): void => {
    const records = serializeStateRecords(state, ['campaign'])
    if (held)
      journal.append([{ campaign: id, records, outputs: [], files: [], documents: [], judgements: [] }])
    if (calls) journal.calls.add(id, calls)
    if (taskNames === undefined) return
    if (request.taskRows) journal.catalog.addTaskRows(id, request.taskRows)
    journal.catalog.annotate(id, { taskNames })
    const names = new Set(taskNames)
    replaced = earlier.map((one) => one.id).filter((one) => journal.catalog.replaceTasks(one, names))
  }
  const written = { id, manifest: signed.bytes, submitted, idempotencyKey }
  await run(journal.create(written, state.config, blobs, joinJob))
  return { state, replaced }
}
