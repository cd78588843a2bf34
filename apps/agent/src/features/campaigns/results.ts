import { setImmediate } from 'node:timers/promises'
import type { ResultStreamLineView } from '@askee/client'
import { AskeeError, type CampaignId } from '@askee/core'
import type { Requester, TaskOverview } from '@askee/requester'
import { StreamedResponse } from '../../http/register-routes.ts'
import { withTransfers } from '../../http/transfer-views.ts'
import { toCampaignOverviewView, toTaskOverviewView } from '../../http/views.ts'

/** The largest output that is included in the result stream. */
const MAX_INLINE_OUTPUT_BYTES = 64 * 1024
/** A multiple of three, so that the encoded pieces need no padding. */
const BASE64_PIECE_BYTES = 3 * 256 * 1024

/** Streams a campaign's results as lines of JSON. Only one output is in memory at a time. */
export function streamResultLines(
  requester: Requester,
  id: CampaignId,
  withDoubts: boolean,
  signal: AbortSignal,
): StreamedResponse {
  const results = streamResults(requester, id, withDoubts, signal)
  return new StreamedResponse('application/x-ndjson', linesOf(results))
}

/** Yields the decided tasks in order, then each further task when it is decided or corrected, then the campaign's end. */
async function* streamResults(
  requester: Requester,
  id: CampaignId,
  withDoubts: boolean,
  signal: AbortSignal,
): AsyncGenerator<ResultStreamLineView> {
  // The queue stays small, because an output is read only when it is sent.
  let decided: TaskOverview[] = []
  let end: { readonly error?: unknown } | undefined
  let wakeUp = Promise.withResolvers<void>()
  const unsubscribe = requester.onEvent((event) => {
    if (
      event.campaign !== id ||
      (event.type !== 'accepted' && event.type !== 'undecidable' && event.type !== 'reopened')
    )
      return
    decided.push(requester.task(id, Number(event.task.slice(id.length + 1))))
    wakeUp.resolve()
  })
  const ended = (outcome: typeof end): void => {
    end = outcome
    wakeUp.resolve()
  }
  requester.ended(id, signal).then(
    () => ended({}),
    (error: unknown) => ended({ error }),
  )
  try {
    const sent = new Map<number, string>()
    // A task may be in both lists, be reopened before it is read, or be accepted again with the same result.
    const isNews = ({ index, result, reason }: TaskOverview): boolean => {
      const outcome = result === null ? reason : `${result.output}/${result.trap}/${result.fuel}`
      if (outcome === null) return withDoubts && sent.delete(index)
      if (sent.get(index) === outcome) return false
      sent.set(index, outcome)
      return true
    }
    for (const task of (await requester.overview(id)).tasks) {
      if (isNews(task)) yield await resultOf(requester, id, task)
    }
    while (decided.length > 0 || end === undefined) {
      const next = decided
      decided = []
      for (const task of next) if (isNews(task)) yield await resultOf(requester, id, task)
      await wakeUp.promise
      wakeUp = Promise.withResolvers()
      if (end !== undefined) wakeUp.resolve()
    }
    if (end.error !== undefined) throw end.error
    const { state = 'finished' } = requester.list([id]).find((campaign) => campaign.id === id) ?? {}
    if (state !== 'running') yield { type: 'over', state }
  } finally {
    unsubscribe()
  }
}

async function resultOf(
  requester: Requester,
  id: CampaignId,
  {
    index,
    result,
    reason,
    failure,
    cpuTimeMs,
    corrected,
    withdrawn,
    own,
    lowered,
    rejections,
    tolerates = 0,
  }: TaskOverview,
): Promise<ResultStreamLineView> {
  if (result === null && reason === null)
    return { type: 'undecidable', index, reason: 'in doubt', reopened: true }
  if (result === null) {
    const details = { ...(failure && { failure }), ...(withdrawn && { withdrawn }) }
    return { type: 'undecidable', index, reason: reason ?? '', ...details }
  }
  const { trap, output: digest } = result
  const isSmall = ((await requester.outputSize(id, digest)) ?? 0) <= MAX_INLINE_OUTPUT_BYTES
  const output = isSmall ? base64((await requester.output(id, digest)) ?? new Uint8Array()) : null
  const details = {
    ...(cpuTimeMs !== undefined && { cpuTimeMs }),
    ...(corrected && { corrected }),
    ...(own && { own }),
    ...(lowered && { lowered }),
    ...(rejections && { rejections }),
  }
  return { type: 'accepted', index, trap, digest, output, fuel: `${result.fuel}`, tolerates, ...details }
}

/** Streams a campaign as JSON, because a large one exceeds the maximum string length and would block the event loop. */
export async function streamCampaignJson(
  requester: Requester,
  id: CampaignId,
  outputs: 'whole' | 'omitted' = 'whole',
): Promise<StreamedResponse> {
  const { tasks, ...rest } = withTransfers(await requester.overview(id), requester.transfers())
  const attribution = Object.fromEntries(
    rest.credit.keys().map((node) => [node, requester.attributions.of(node)]),
  )
  const pieces = async function* (): AsyncGenerator<string> {
    yield `${JSON.stringify({ ...toCampaignOverviewView(rest), attribution }).slice(0, -1)},"tasks":[`
    for (const [i, task] of tasks.entries()) {
      if (i > 0) yield ','
      const view = toTaskOverviewView(task)
      if (outputs === 'omitted' || task.result === null) {
        yield JSON.stringify({
          ...view,
          result: view.result && { ...view.result, output: task.result?.output },
        })
        continue
      }
      const { result, ...others } = view
      // The output is the last field, so that it can follow in pieces.
      yield `${JSON.stringify({ ...others, result: { ...result, output: undefined } }).slice(0, -2)},"output":"`
      for (let offset = 0; ; offset += BASE64_PIECE_BYTES) {
        const piece = await requester.output(id, task.result.output, { offset, length: BASE64_PIECE_BYTES })
        if (piece === undefined && offset > 0)
          throw new AskeeError('control/not-found', `the output of task ${i} is lost`)
        yield base64(piece ?? new Uint8Array())
        if (piece?.byteLength !== BASE64_PIECE_BYTES) break
      }
      yield '"}}'
    }
    yield ']}'
  }
  return new StreamedResponse('application/json; charset=utf-8', joinIntoChunks(pieces()))
}

async function* linesOf(results: AsyncIterable<ResultStreamLineView>): AsyncGenerator<string> {
  for await (const result of results) yield `${JSON.stringify(result)}\n`
}

/** Joins small strings into larger chunks, and yields to the event loop between chunks. */
async function* joinIntoChunks(pieces: AsyncIterable<string>): AsyncGenerator<string> {
  let pending = ''
  for await (const piece of pieces) {
    pending += piece
    if (pending.length < MAX_INLINE_OUTPUT_BYTES) continue
    yield pending
    pending = ''
    await setImmediate()
  }
  yield pending
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64')
}
