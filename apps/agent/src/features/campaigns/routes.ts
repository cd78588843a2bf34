import { createHash } from 'node:crypto'
import {
  type CampaignSummaryView,
  type campaignRoutes,
  estimateRemainingTime,
  type historyRoutes,
  type runRoutes,
} from '@askee/client'
import { AskeeError, type Digest, type Fuel, isDigest } from '@askee/core'
import { type CampaignSummary, storeImage } from '@askee/requester'
import { prepareTask } from '@askee/wasi'
import type { Uses } from '../../http/components.ts'
import { type RouteHandlers, StreamedResponse } from '../../http/register-routes.ts'
import { listCampaignsWithTransfers } from '../../http/transfer-views.ts'
import { archiveResults, readJobParts, tabulateResults } from './archive.ts'
import { createHistoryHandlers } from './history.ts'
import { streamCampaignJson, streamResultLines } from './results.ts'
import { createRunHandlers } from './runs.ts'

/** The largest task input or module that can be streamed. */
const MAX_STREAM_BYTES = 256 * 1024 * 1024
/** Chunk size for sending a task's output, which can be as large as a gigabyte. */
const OUTPUT_PIECE_BYTES = 4 * 1024 * 1024

function throwUnknownBlock(digest: string): never {
  throw new AskeeError(
    'control/unknown-block',
    `block ${digest} is not held here: send it to /v1/blocks first`,
  )
}

export function createCampaignHandlers(
  components: Uses<'blocks' | 'jobs' | 'mesh' | 'requester' | 'throughput'>,
): RouteHandlers<typeof campaignRoutes & typeof historyRoutes & typeof runRoutes> {
  const { requester, blocks, init, throughput, clock, jobs } = components
  const requireBlock = async (digest: string): Promise<Uint8Array> =>
    (await blocks.get(digest as Digest)) ?? throwUnknownBlock(digest)
  const withTimeLeft = (campaign: CampaignSummary): CampaignSummaryView => {
    const { id, state, stalled, submitted: start, tasks, accepted: done, undecided } = campaign
    const open = tasks - done - undecided
    if (state !== 'running' || stalled || campaign.stranded || open === 0) return campaign
    return {
      ...campaign,
      timeLeftMs: estimateRemainingTime([throughput.of(id)], { start, done, open }, clock.now()),
    }
  }

  return {
    ...createHistoryHandlers(requester),
    ...createRunHandlers(components, requireBlock),
    putBlock: async ({ body }) => ({ digest: await blocks.put(new Uint8Array(body ?? [])) }),
    sendBlock: async ({ params, headers, body }) => {
      const length = Number(headers['content-length'])
      if (!isDigest(params.digest) || body === undefined || !(length <= MAX_STREAM_BYTES)) {
        const text = `expected a digest, application/octet-stream and its length, at most ${MAX_STREAM_BYTES} bytes`
        throw new AskeeError('control/bad-request', text)
      }
      await blocks.receive(params.digest, length, body)
    },
    sendInput: async ({ headers, body }) => {
      if (body === undefined || !(Number(headers['content-length']) <= MAX_STREAM_BYTES)) {
        const text = `expected application/octet-stream and its length, at most ${MAX_STREAM_BYTES} bytes`
        throw new AskeeError('control/bad-request', text)
      }
      // A block's encryption depends on its digest, so the pieces wait in memory until that is known.
      const [hash, pieces] = [createHash('sha256'), [] as Uint8Array[]]
      for await (const piece of body) {
        hash.update(piece)
        pieces.push(piece)
      }
      return { digest: await blocks.putPieces(pieces, hash.digest('hex') as Digest) }
    },
    blockSize: async ({ params: { digest } }) => {
      // Reading counts as a use, so the block is not the next to be evicted. It also detects damage.
      const isStored = isDigest(digest) && (await blocks.readRange(digest, 0, 0)) !== undefined
      return { bytes: (isStored ? await blocks.sizeOf(digest) : undefined) ?? null }
    },
    putShared: ({ headers, body }) => {
      const length = Number(headers['content-length'])
      if (body === undefined || Number.isNaN(length))
        throw new AskeeError('control/bad-request', 'expected application/octet-stream and its length')
      return storeImage(blocks, { length, pieces: body }, init.storageBytes)
    },
    submit: async ({ body }) => {
      const module = body.module as Digest
      if ((await blocks.readRange(module, 0, 0)) === undefined) throwUnknownBlock(module)
      const id = await requester.submit({
        purpose: body.purpose,
        kind: body.kind,
        module,
        inputs: body.inputs.map((input) =>
          typeof input === 'string' ? (input as Digest) : new Uint8Array(Buffer.from(input.base64, 'base64')),
        ),
        ...(body.shared && { shared: { digest: body.shared.digest as Digest, bytes: body.shared.bytes } }),
        resources: {
          fuel: BigInt(body.resources.fuel) as Fuel,
          memoryBytes: body.resources.memoryBytes,
          outputBytes: body.resources.outputBytes,
          wallTime: body.resources.wallTimeMs,
        },
        f: body.f,
        engines: body.engines,
        assurance: body.assurance,
        provisional: body.provisional,
        ...(body.referee !== undefined && { referee: body.referee }),
        ...(body.refereeBudget !== undefined && { refereeBudget: body.refereeBudget }),
        ...(body.check !== undefined && { check: await requireBlock(body.check) }),
        ...(body.prove !== undefined && { prove: body.prove }),
        claims: body.claims,
        deadline: body.deadlineMs,
        ...(body.deadlineFrom && { deadlineFrom: body.deadlineFrom }),
        ...(body.limits && { limits: body.limits }),
        ...(body.baseline && {
          baseline: { memoryBytes: body.baseline.memoryBytes, wallTime: body.baseline.wallTimeMs },
        }),
        minReputation: body.minReputation,
        ...(body.held !== undefined && { held: body.held }),
        ...(body.taskNames && { taskNames: body.taskNames }),
        ...(body.calls && { calls: body.calls }),
        ...(body.taskRows && { taskRows: body.taskRows }),
        ...(body.admission && { admission: body.admission }),
        ...(body.job && { job: body.job }),
        ...(body.priority !== undefined && { priority: body.priority }),
        ...(body.idempotencyKey !== undefined && { idempotencyKey: body.idempotencyKey }),
      })
      return { id }
    },
    campaigns: ({ query: { jobsOf, state } }) =>
      listCampaignsWithTransfers(requester, state ?? jobsOf?.split(',')).map(withTimeLeft),
    scheduleCampaign: async ({ params, body }) =>
      withTimeLeft(await requester.schedule(requester.find(params.id), body)),
    annotateCampaign: async ({ params, body }) =>
      void (await requester.annotate(requester.find(params.id), body)),
    copyCampaign: async ({ params, body }) => ({
      id: await requester.copy(requester.find(params.id), body.job),
    }),
    deleteCampaigns: async ({ body: { ids, force } }) => {
      await requester.delete(
        ids.map((id) => requester.find(id)),
        force,
      )
      throughput.forget(ids)
      await jobs.deleteWithCampaigns(new Set(ids))
    },
    taskNames: ({ params }) => {
      const id = requester.find(params.id)
      return { names: requester.taskNames(id), rows: requester.taskRows(id) }
    },
    resultsArchive: async ({ params }) =>
      archiveResults(await readJobParts(requester, requester.find(params.id))),
    resultsTable: async ({ params }) =>
      tabulateResults(await readJobParts(requester, requester.find(params.id))),
    campaign: ({ params }) => streamCampaignJson(requester, requester.find(params.id)),
    wait: async ({ params, signal }) => {
      const id = requester.find(params.id)
      await requester.ended(id, signal)
      return streamCampaignJson(requester, id)
    },
    cancelCampaign: async (request) => {
      const id = requester.find(request.params.id)
      const { reason, outputs } = request.body
      await requester.cancel(id, reason)
      return streamCampaignJson(requester, id, outputs)
    },
    overview: ({ params }) => streamCampaignJson(requester, requester.find(params.id), 'omitted'),
    results: ({ params, query, signal }) =>
      streamResultLines(requester, requester.find(params.id), query.doubts === 'reported', signal),
    output: async ({ params }) => {
      const [id, digest] = [requester.find(params.id), params.digest as Digest]
      const pieceAt = async (offset: number): Promise<Uint8Array> => {
        const piece = await requester.output(id, digest, { offset, length: OUTPUT_PIECE_BYTES })
        if (piece !== undefined) return piece
        throw new AskeeError('control/not-found', `the job has no output ${digest}`)
      }
      const first = await pieceAt(0)
      const size = (await requester.outputSize(id, digest)) ?? 0
      if (first.byteLength >= size) return first
      async function* pieces(): AsyncGenerator<Uint8Array> {
        yield first
        for (let at = first.byteLength; at < size; at += OUTPUT_PIECE_BYTES) yield await pieceAt(at)
      }
      return new StreamedResponse('application/octet-stream', pieces(), size)
    },
    prepareProgram: async (request) => {
      const { body } = request
      if (body === undefined) throw new AskeeError('control/bad-request', 'expected application/octet-stream')
      const options = { ...request.query, input: 'described' } as const
      const { module, kind, networkFunctions } = await prepareTask(body, options)
      return { module: await blocks.put(module), kind, networkFunctions, warnings: [] }
    },
  }
}
