import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { ASKEE_BIN_PATH } from '../../e2e/askee.ts'
import { grantTestConsent, TEST_CONSENT_PURPOSE } from '../../e2e/mesh.ts'
import { BENCHMARK_PROGRAMS } from '../../programs/benchmarks.ts'
import { buildProgram } from '../../programs/build.ts'
import { selectPrograms } from '../../programs/catalog.ts'
import { assertSameResult, runJobTimed, runTimed, writeJobFiles } from '../../programs/run.ts'
import { PythonEnvironment } from '../../python/environment.ts'
import { SimulatedInternetAgents } from '../agents.ts'
import { Line, PROFILES } from './line.ts'
import { CONSENT_MBPS, MB } from './project.ts'

/** The researcher's line, and then the volunteers'. */
const HOMES = ['cable', 'dsl', 'wifi', 'mobile'] as const
const NUMPY_JOB = `
import askee, numpy as np
def estimate(seed):
    return np.median(np.random.default_rng(seed).normal(size=100_000))
medians = askee.map(estimate, range(100), f=1, purpose=${JSON.stringify(TEST_CONSENT_PURPOSE)}).values()
assert np.allclose(medians, [estimate(seed) for seed in range(100)])
`

/** Runs FastTree and a NumPy job with f = 1 between four homes, and compares them with native runs. Returns the figures. */
export async function checkRealJobs(): Promise<string> {
  const agents = new SimulatedInternetAgents({ homes: HOMES.length }, { ASKEE_UNATTENDED: '1' })
  const lines: Line[] = []
  try {
    const jobs = { FastTree: await prepareProgram(agents), NumPy: prepareNumPy(agents) }
    for (const [i, profile] of HOMES.entries())
      lines.push(await Line.insert(agents.net, i + 1, PROFILES[profile], agents.dataOf('line')))
    const relay = await agents.relay()
    const researcher = await agents.home('home1', relay)
    for (let home = 2; home <= HOMES.length; home++)
      await grantTestConsent(await agents.home(`home${home}`, relay), researcher, {
        bandwidthMbpsMax: CONSENT_MBPS,
        ramMbMax: 2048,
      })
    const figures: string[] = []
    for (const [name, run] of Object.entries(jobs)) {
      const [start, bytes] = [performance.now(), (lines[0] as Line).startCounting()]
      await run()
      figures.push(
        `${name} in ${Math.round((performance.now() - start) / 1000)} s, ${Math.round(bytes().up / MB)} MB sent`,
      )
    }
    for (const { seen } of await researcher.client.trust())
      assert.equal(
        seen.wrong + seen.late + seen.absent,
        0,
        `${figures}: a volunteer was marked: ${JSON.stringify(seen)}`,
      )
    return figures.join('; ')
  } finally {
    for (const line of lines) line.remove()
    await agents.remove()
  }
}

async function prepareProgram(agents: SimulatedInternetAgents): Promise<() => Promise<void>> {
  const [program] = selectPrograms(['fasttree'], BENCHMARK_PROGRAMS)
  assert(program)
  const built = await buildProgram(program, console.error)
  const [job, folder] = [built.job(1), agents.dataOf('job')]
  writeJobFiles(job, folder)
  const { result } = await runJobTimed([built.native], job)
  return async () => {
    const options = [
      '--data',
      agents.dataOf('home1'),
      '--purpose',
      TEST_CONSENT_PURPOSE,
      '--f',
      '1',
      '--output-dir',
      'out',
    ]
    await runTimed(
      [
        process.execPath,
        ASKEE_BIN_PATH,
        'run',
        built.wasm,
        ...options,
        '--files',
        ...Object.keys(job.files),
        '--',
        ...job.args,
      ],
      folder,
    )
    const output = readdirSync(join(folder, 'out')).find((name) => name.endsWith('.out'))
    assertSameResult(job, result, readFileSync(join(folder, 'out', `${output}`), 'latin1'), program.name)
  }
}

function prepareNumPy(agents: SimulatedInternetAgents): () => Promise<unknown> {
  const folder = agents.dataOf('python')
  mkdirSync(folder)
  symlinkSync(agents.dataOf('home1'), join(folder, 'requester'))
  const python = new PythonEnvironment(folder, ['numpy'])
  return () => python.run('-c', NUMPY_JOB)
}
