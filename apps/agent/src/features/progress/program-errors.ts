import type { CampaignProgressView } from '@askee/client'
import type { Requester } from '@askee/compute'
import { BoundedMap, type CampaignId, type Digest } from '@askee/core'
import type { OutputSource } from '@askee/wasi'
import { openOutput, tryIndexProgramOutput } from '../campaigns/stored-output.ts'

/** How many bytes of task output one search for failed programs may read. Each output counts as at least `MIN_OUTPUT_BYTES`. */
const BUDGET_BYTES = 64 * 1024 * 1024
const MIN_OUTPUT_BYTES = 32 * 1024
const MAX_STDERR_BYTES = 2000
/** How many samples of standard error are returned for each exit code or trap. */
const SAMPLES = 5

/**
 * Finds a campaign's accepted results in which the program trapped or exited with an error. Exit codes and standard error are
 * available only for WASI programs.
 */
export function createProgramErrorFinder(
  requester: Pick<Requester, 'overview' | 'output' | 'outputSize'>,
): (campaign: CampaignId) => Promise<Omit<CampaignProgressView, 'throughput'>> {
  const exitCodes = new BoundedMap<Digest, number | null>(250_000)
  const samples = new BoundedMap<Digest, string>(2000)

  return async (campaign) => {
    const errors: CampaignProgressView['errors'] = []
    const counts = new Map<string | number | null, number>()
    let budget = BUDGET_BYTES
    const read = async (digest: Digest): Promise<{ exitCode: number | null; stderr: string }> => {
      const output = await openOutput(requester, campaign, digest)
      budget -= Math.max(MIN_OUTPUT_BYTES, output?.size ?? 0)
      return endingOf(output)
    }
    const { tasks, job } = await requester.overview(campaign)
    for (const { index, result } of tasks) {
      if (result === null) continue
      if (budget <= 0) return { errors, isComplete: false }
      const { output: digest, trap } = result
      const ending = exitCodes.has(digest) ? undefined : await read(digest)
      if (ending !== undefined) exitCodes.set(digest, ending.exitCode)
      const exitCode = exitCodes.get(digest) ?? null
      if (trap === null && (!exitCode || job?.okExit?.includes(exitCode))) continue
      const earlier = counts.get(trap ?? exitCode) ?? 0
      counts.set(trap ?? exitCode, earlier + 1)
      const stderr =
        earlier < SAMPLES ? (samples.get(digest) ?? (ending ?? (await read(digest))).stderr) : undefined
      if (stderr !== undefined) samples.set(digest, stderr)
      errors.push({ index, exitCode, stderr })
    }
    return { errors, isComplete: true }
  }
}

async function endingOf(
  output: OutputSource | undefined,
): Promise<{ exitCode: number | null; stderr: string }> {
  const program = output && (await tryIndexProgramOutput(output))
  let tail = Buffer.alloc(0)
  for await (const piece of program?.stderr.read() ?? [])
    tail = Buffer.concat([tail, piece.subarray(-MAX_STDERR_BYTES)]).subarray(-MAX_STDERR_BYTES)
  return { exitCode: program?.exitCode ?? null, stderr: new TextDecoder().decode(tail) }
}
