import { AskeeError, type CampaignId, type Digest } from '@askee/core'
import type { Requester } from '@askee/requester'
import type { OutputSource } from '@askee/wasi'

/** Opens an output for reading in ranges, because it can take a gibibyte. Returns undefined if it is missing or damaged. */
export async function openOutput(
  requester: Pick<Requester, 'output' | 'outputSize'>,
  id: CampaignId,
  digest: Digest,
): Promise<OutputSource | undefined> {
  const size = await requester.outputSize(id, digest)
  // The first read verifies the output.
  if (size === undefined || !(await requester.output(id, digest, { offset: 0, length: 0 }))) return undefined
  return {
    size,
    async read(offset, length) {
      const piece = await requester.output(id, digest, { offset, length })
      if (piece === undefined) throw new AskeeError('control/not-found', `the output ${digest} is lost`)
      return piece
    },
  }
}
