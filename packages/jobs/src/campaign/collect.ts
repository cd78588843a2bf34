import type { ResultStreamLineView } from '@askee/client'
import type { JobHost } from '../host.ts'

/** How many results are handled concurrently. Handling one result often waits for the agent or the disk. */
const PARALLEL_RESULTS = 8

export type AcceptedResult = ResultStreamLineView & { type: 'accepted' }

/** A result's output as a stream of chunks. A large output is fetched only when it is read. */
export type OutputChunks = AsyncIterable<Uint8Array>

export interface ResultCollectionOptions {
  /** Called when a task's accepted result is withdrawn and no other result replaces it. */
  readonly withdraw?: (index: number) => void | Promise<void>
  /** Called when an accepted result comes into doubt. `take` is called again if the task gets a result. */
  readonly reopen?: (index: number) => void
  readonly signal?: AbortSignal | undefined
}

/**
 * Calls `take` for each accepted result of a campaign, and resolves when the campaign has ended and all calls are done. If a
 * result is corrected, `take` is called for it again once the earlier call has finished. Large outputs are processed one at a
 * time, to limit memory use.
 */
export async function collectCampaignResults(
  client: Pick<JobHost, 'results' | 'output'>,
  campaign: string,
  take: (result: AcceptedResult, output: OutputChunks) => Promise<void>,
  { withdraw, reopen, signal }: ResultCollectionOptions = {},
): Promise<void> {
  async function* outputOf({ output, digest }: AcceptedResult): OutputChunks {
    yield* output === null ? await client.output(campaign, digest) : [Buffer.from(output, 'base64')]
  }
  const taking = new Map<number, Promise<void>>()
  try {
    for await (const result of client.results(campaign, signal, reopen && 'reported')) {
      if (result.type === 'over') continue
      await taking.get(result.index)
      if (result.type === 'undecidable') {
        if (result.reopened) reopen?.(result.index)
        if (result.withdrawn) await withdraw?.(result.index)
        continue
      }
      const taken = take(result, outputOf(result)).then(() => void taking.delete(result.index))
      taking.set(result.index, taken)
      // A failure stays in the map, where one of the waits below finds it.
      taken.catch(() => undefined)
      if (result.output === null) await taken
      if (taking.size >= PARALLEL_RESULTS) await Promise.race(taking.values())
    }
    await Promise.all(taking.values())
  } finally {
    await Promise.allSettled(taking.values())
  }
}
