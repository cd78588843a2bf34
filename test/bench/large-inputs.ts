import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { benchmarkSize } from '@askee/core/testing'
import { AgentMeshFixture, grantTestConsent, TEST_CONSENT_PURPOSE } from '../fixtures/mesh.ts'
import { compileModules } from '../fixtures/modules.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'
import { formatCampaignRun, measureCampaign, measureMemoryOfReadingFiles } from './volunteer.ts'

const MIB = 1024 * 1024
/** Number of inputs that the deliberately bad run holds in memory at once, enough to exceed the benchmark's memory limit. */
const CONTROL_INPUTS = benchmarkSize(600, 1)

/** CMP-10: memory of the requester's agent during a campaign with many inputs of 1 MiB. */
export async function measureLargeInputs(log: ProgressLogger, tasks: number): Promise<BenchmarkResult[]> {
  const directory = mkdtempSync(join(tmpdir(), 'askee-bench-'))
  const modules = await compileModules(['size'])
  const mesh = new AgentMeshFixture()
  try {
    log(`CMP-10: ${tasks} inputs of 1 MiB …`)
    // The requester and the volunteer each need space for all inputs.
    const storage = ['--storage-gb', String(Math.ceil((tasks * MIB) / 1e9) + 1)]
    const requester = await mesh.start('requester', [], storage)
    const worker = await mesh.start('worker', requester.addresses, ['--slots', '2', ...storage])
    await grantTestConsent(worker, requester)
    const inputs = Array.from({ length: tasks }, (_, i) => join(directory, `${i}`))
    for (const [i, path] of inputs.entries()) {
      writeFileSync(path, `input ${i}`)
      truncateSync(path, MIB)
    }
    const run = await measureCampaign({ requester, worker }, inputs, join(mesh.directory, 'results'), [
      ...['submit', modules.path('size'), '--data', join(mesh.directory, 'requester')],
      ...['--purpose', TEST_CONSENT_PURPOSE, '--f', '0', '--memory-mb', '2', '--deadline-minutes', '600'],
    ])
    log(formatCampaignRun(run))
    const controlInputs = Array.from({ length: CONTROL_INPUTS }, (_, i) => `${i % tasks}`)
    return [
      {
        id: 'CMP-10',
        what: `memory of the requester's agent, ${tasks} inputs of 1 MiB`,
        value: run.peak,
        unit: 'MB',
        least: 500,
        aim: 250,
        better: 'lower',
        references: [],
        control: {
          what: `a Node process that holds ${CONTROL_INPUTS} of them`,
          value: await measureMemoryOfReadingFiles(directory, controlInputs),
        },
      },
    ]
  } finally {
    await mesh.stop()
    modules.remove()
    rmSync(directory, { recursive: true })
  }
}
