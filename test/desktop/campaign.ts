import { loadModule, WORKLOADS } from '@askee/workloads'
import type { InProcessAgent } from '../e2e/mesh.ts'

/** Submits tasks, by default enough to keep one volunteer busy for a whole test, and returns the campaign's id. */
export async function submitLongCampaign(
  { client }: InProcessAgent,
  purpose: string,
  tasks = 4000,
): Promise<string> {
  const workload = WORKLOADS.get('primes')!
  const inputs = workload.plan('default').next().value as readonly Uint8Array[]
  const digests = await Promise.all(inputs.map((input) => client.putBlock(input)))
  const { id } = await client.submit({
    purpose,
    kind: 'scientific-compute',
    module: await client.putBlock(await loadModule(workload.moduleName)),
    inputs: Array.from({ length: tasks }, (_, index) => digests[index % digests.length] as string),
    resources: { fuel: '10000000000', memoryBytes: 64 * 1_048_576, outputBytes: 4096, wallTimeMs: 60_000 },
    f: 0,
    deadlineMs: 1_800_000,
    minReputation: 0,
  })
  return id
}
