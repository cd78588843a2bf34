import { type Manifest, verifyManifest } from '@askee/compute-protocol/manifest'
import { readChunkDigests, sharedImageOf } from '@askee/compute-protocol/shared-image'
import { AskeeError, type CampaignId, CooperativeYield, type Digest, type Milliseconds } from '@askee/core'
import type { JournaledManifest } from '../journal/journal.ts'
import { decodeInputList } from './campaign.ts'
import type { JobQueueContext } from './jobs.ts'

const SETTLEMENT_POLL_PERIOD: Milliseconds = 50

/** Implements `Requester.delete`. */
export async function deleteCampaigns(
  ctx: JobQueueContext,
  ids: readonly CampaignId[],
  force: boolean,
): Promise<void> {
  const { campaigns, journal, outputs, blocks, run } = ctx
  for (const id of ids) await untilSettled(ctx, id)
  for (const id of ids) {
    const { fetched, accepted } = campaigns.ended(campaigns.find(id)) ?? {}
    if (!force && !fetched && accepted !== 0)
      throw new AskeeError('compute/unfetched', `job ${id} has results that were not fetched`)
  }
  const [signed, deleted] = [journal.manifests(), new Set(ids)]
  journal.delete(ids)
  for (const id of ids) campaigns.delete(id)
  // Files go first, because deleting rows needs some free space.
  await outputs.tidy()
  // A block that a running campaign needs is pinned, and stays.
  for await (const digest of listOwnBlocks(ctx, signed, (id) => deleted.has(id)))
    if (await blocks.has(digest)) await blocks.remove(digest)
  await run(journal.purge(ids))
  await removeMeteredModules(ctx)
}

/** The referee's cache may have a copy of a deleted job's program. It does not record which jobs use an entry, so all are removed. */
async function removeMeteredModules({ blocks, meteredModules }: JobQueueContext): Promise<void> {
  const entries = meteredModules?.readIndex() ?? []
  if (entries.length === 0) return
  for (const { block } of entries) if (await blocks.has(block)) await blocks.remove(block)
  const removed = new Set(entries.map(({ block }) => block))
  meteredModules?.writeIndex(meteredModules.readIndex().filter(({ block }) => !removed.has(block)))
}

/** Waits until an ended campaign has sent its volunteers their credit. */
async function untilSettled({ find, clock, timers, init }: JobQueueContext, id: CampaignId): Promise<void> {
  if (find(id)?.state.phase === 'running')
    throw new AskeeError('compute/running', `job ${id} is running: cancel it first`)
  const deadline = clock.monotonic() + 2 * init.retryFor
  while (find(id) !== undefined) {
    if (clock.monotonic() > deadline)
      throw new AskeeError('compute/running', `job ${id} is still crediting its volunteers: try again later`)
    await timers.sleep(SETTLEMENT_POLL_PERIOD)
  }
}

/** Lists the blocks of the selected campaigns, except the modules, input lists and shared data that another campaign has too. */
export async function* listOwnBlocks(
  ctx: JobQueueContext,
  all: readonly JournaledManifest[],
  isSelected: (id: CampaignId) => boolean,
): AsyncGenerator<Digest> {
  const { blocks } = ctx
  const turn = new CooperativeYield(ctx)
  const selected: Manifest[] = []
  const kept = new Set<Digest | undefined>()
  for (const { id, manifest: bytes } of all) {
    const { manifest } = verifyManifest(bytes)
    if (isSelected(id)) selected.push(manifest)
    else kept.add(manifest.module).add(manifest.inputs).add(sharedImageOf(manifest)?.digest)
    await turn.pause()
  }
  for (const manifest of selected) {
    const { module, inputs } = manifest
    const image = sharedImageOf(manifest)
    if (!kept.has(module)) yield module
    if (!kept.has(inputs)) yield* [...decodeInputList((await blocks.get(inputs)) ?? new Uint8Array()), inputs]
    if (image && !kept.has(image.digest))
      yield* [...(await readChunkDigests(blocks, image).catch(() => [])), image.digest]
  }
}
