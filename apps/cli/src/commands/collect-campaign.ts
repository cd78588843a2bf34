import type { ControlClient, ResultView } from '@askee/client'

/** Results that are handled at once: each may wait for the agent or for the disk. */
const PARALLEL_RESULTS = 8

/** An accepted result of a task. */
export type AcceptedResult = ResultView & { type: 'accepted' }

/** A result's output, in pieces. A large one is fetched only if it is read. */
export type Output = AsyncIterable<Uint8Array>

export interface CollectOptions {
  /** Called for a task whose accepted result has become void, without another to replace it. */
  readonly withdraw?: (index: number) => void | Promise<void>
  readonly signal?: AbortSignal | undefined
}

/**
 * Passes each accepted result of a campaign to `take`, and resolves when the campaign has ended and all were taken.
 * A task comes again if its result is corrected, and never before the earlier one was taken. Large outputs are taken one at
 * a time, which bounds the memory.
 */
export async function collectCampaign(
  client: Pick<ControlClient, 'results' | 'output'>,
  campaign: string,
  take: (result: AcceptedResult, output: Output) => Promise<void>,
  { withdraw, signal }: CollectOptions = {},
): Promise<void> {
  async function* outputOf({ output, digest }: AcceptedResult): Output {
    yield* output === null ? await client.output(campaign, digest) : [Buffer.from(output, 'base64')]
  }
  const taking = new Map<number, Promise<void>>()
  try {
    for await (const result of client.results(campaign, signal)) {
      if (result.type === 'over') continue
      await taking.get(result.index)
      if (result.type === 'undecidable') {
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
