import { statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { benchmarkSize } from '@askee/core/testing'
import { MIB } from '@askee/core/units'
import { AgentMeshFixture, grantTestConsent, TEST_CONSENT_PURPOSE } from '../e2e/mesh.ts'
import { compileModules } from '../e2e/modules.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'
import { measureCampaign, measureMemoryOfReadingFiles, readResidentMiB } from './volunteer.ts'

const RESULT_MIB = benchmarkSize(1024, 33)
const MB_PER_MIB = MIB / 1e6

/** NET-8: how much one large result raises each agent's memory, from the sandbox to the researcher's folder and archive. */
export async function measureLargeResult(log: ProgressLogger): Promise<BenchmarkResult[]> {
  const modules = await compileModules(['huge-result'])
  const mesh = new AgentMeshFixture()
  try {
    log(`NET-8: a result of ${RESULT_MIB} MiB …`)
    const storage = ['--storage-gb', '2']
    const requester = await mesh.start('requester', [], storage)
    const worker = await mesh.start('worker', requester.addresses, ['--slots', '1', ...storage])
    await grantTestConsent(worker, requester, { ramMbMax: 4096, storageGbMax: 1.5, bandwidthMbpsMax: 10_000 })
    const run = async (mib: number): Promise<string> => {
      const folder = join(mesh.directory, `results-${mib}`)
      const { spent } = await measureCampaign(
        { requester, worker },
        [modules.file('input', new Uint8Array(mib))],
        folder,
        [
          ...['submit', modules.path('huge-result'), '--data', join(mesh.directory, 'requester')],
          ...['--purpose', TEST_CONSENT_PURPOSE, '--f', '0', '--output-kb', String(mib * 1024)],
        ],
      )
      const { size } = statSync(join(folder, '0.out'))
      if (size !== mib * MIB) throw new Error(`expected ${mib} MiB, received ${size} bytes`)
      log(`  CPU time for ${mib} MiB: ${spent}`)
      return folder
    }
    // A small result first, so that loading code does not count.
    await run(1)
    const agents = Object.entries({ requester, volunteer: worker }).map(([name, agent]) => {
      // Resets the process's peak memory.
      writeFileSync(`/proc/${agent.pid}/clear_refs`, '5')
      return { name, agent, before: readResidentMiB(agent, 'VmRSS') }
    })
    const folder = await run(RESULT_MIB)
    for (const { id } of await requester.client.campaigns())
      for await (const _ of await requester.client.resultsArchive(id));
    const control =
      (await measureMemoryOfReadingFiles(folder, ['0.out'])) - (await measureMemoryOfReadingFiles(folder, []))
    return agents.map(({ name, agent, before }) => ({
      id: 'NET-8',
      what: `rise of the ${name}'s memory with a result of ${RESULT_MIB} MiB`,
      value: (readResidentMiB(agent, 'VmHWM') - before) * MB_PER_MIB,
      unit: 'MB',
      least: 200,
      aim: 200,
      better: 'lower',
      references: [],
      control: { what: 'a Node process that reads the result', value: control * MB_PER_MIB },
    }))
  } finally {
    await mesh.stop()
    modules.remove()
  }
}
