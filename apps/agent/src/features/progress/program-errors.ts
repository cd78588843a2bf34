import type { CampaignProgressView } from '@askee/client'
import { BoundedMap, type Digest } from '@askee/core'
import type { CampaignOverview, Requester } from '@askee/requester'
import { type OutputSource, tryIndexProgramOutput } from '@askee/wasi'
import { openOutput } from '../campaigns/stored-output.ts'

const MAX_STDERR_BYTES = 4096
/** How many samples of standard error are returned for each exit code or trap, and for a whole campaign. */
const SAMPLES = 5
const MAX_SAMPLES = 100

export type ProgramErrorFinder = (campaign: CampaignOverview) => Promise<CampaignProgressView['errors']>

/**
 * Finds a campaign's accepted results in which the program trapped or exited with an error. Exit codes and standard error are
 * available only for WASI programs.
 */
export function createProgramErrorFinder(
  requester: Pick<Requester, 'exitCodes' | 'output' | 'outputSize'>,
): ProgramErrorFinder {
  const samples = new BoundedMap<Digest, string>(2000)

  return async ({ id, tasks, job }) => {
    const errors: CampaignProgressView['errors'] = []
    const counts = new Map<string | number | null, number>()
    const exitCodes = job?.format === 'task' ? undefined : requester.exitCodes(id)
    let sampled = 0
    for (const { index, result } of tasks) {
      if (result === null) continue
      const { output: digest, trap } = result
      const exitCode = exitCodes?.get(digest) ?? null
      if (trap === null && (exitCode === null || job?.okExit?.includes(exitCode))) continue
      const earlier = counts.get(trap ?? exitCode) ?? 0
      counts.set(trap ?? exitCode, earlier + 1)
      const stderr =
        earlier < SAMPLES && sampled++ < MAX_SAMPLES
          ? (samples.get(digest) ?? (await readStderr(await openOutput(requester, id, digest))))
          : undefined
      if (stderr !== undefined) samples.set(digest, stderr)
      errors.push({ index, exitCode, stderr })
    }
    return errors
  }
}

async function readStderr(output: OutputSource | undefined): Promise<string> {
  const program = output && (await tryIndexProgramOutput(output))
  let tail = Buffer.alloc(0)
  for await (const piece of program?.stderr.read() ?? [])
    tail = Buffer.concat([tail, piece.subarray(-MAX_STDERR_BYTES)]).subarray(-MAX_STDERR_BYTES)
  return new TextDecoder().decode(tail)
}
