import { Readable } from 'node:stream'
import type { JobSettings } from '@askee/client'
import type { JobService } from '../jobs/service.ts'

const TASKS = 4
const MILLIONS_PER_TASK = 25

/** Starts an ordinary job that counts the primes below 100 million. Returns its ID. */
export async function startExampleJob(
  jobs: JobService,
  settings: Pick<JobSettings, 'purpose' | 'kind'> & { readonly name: string },
): Promise<string> {
  const { loadModule } = await import('@askee/workloads')
  const program = await loadModule('primes')
  const id = await jobs.create()
  const job = jobs.get(id)
  await job.addFile('program', 'primes.wasm', Readable.from([program]))
  for (let task = 0; task < TASKS; task++) {
    const [from, to] = [task * MILLIONS_PER_TASK, (task + 1) * MILLIONS_PER_TASK]
    const range = Buffer.alloc(16)
    range.writeBigUInt64LE(BigInt(from * 1e6), 0)
    range.writeBigUInt64LE(BigInt(to * 1e6), 8)
    await job.addFile('inputs', `${from}M-${to}M`, Readable.from([range]))
  }
  await job.start({ ...settings, args: [], f: 1 })
  return id
}
