import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { benchmarkSize } from '@askee/core/testing'
import { raiseNestedSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'
import { askee } from '../fixtures/askee.ts'
import { AgentMeshFixture, type RunningAgent, waitForCondition } from '../fixtures/mesh.ts'
import { CpuTimeMeter, readProcessCpuTime } from './cpu-time.ts'
import { type BenchmarkResult, formatFigure, type ProgressLogger } from './measure.ts'
import { buildSmallProgram } from './small-program.ts'

const VOLUNTEERS = benchmarkSize(5, 3)
/** Millions of rounds for each task. The first takes a hundred times as long as most, and so looks late on every machine. */
const LENGTHS = benchmarkSize(
  [12_000, 2500, 1000, ...Array.from({ length: 37 }, (_, i) => 80 + 2 * i)],
  [2, 1],
)

/** M-30: an uneven job on agents in processes of their own, divided by one computation of each task. */
export async function measureUnevenJob(log: ProgressLogger): Promise<BenchmarkResult[]> {
  const { wasm } = buildSmallProgram()
  const mesh = new AgentMeshFixture()
  const stopRaising = raiseNestedSandboxPriority()
  try {
    const [inputs, data] = [join(mesh.directory, 'in'), join(mesh.directory, 'researcher')]
    mkdirSync(inputs)
    for (const [i, length] of LENGTHS.entries()) writeFileSync(join(inputs, `${100 + i}`), `${length}`)
    const researcher = await mesh.start('researcher')
    const volunteers: RunningAgent[] = []
    for (let i = 0; i < VOLUNTEERS; i++)
      volunteers.push(await addVolunteer(mesh, researcher, `volunteer-${i}`, 1))
    const run = async (name: string, ...options: string[]): Promise<number> => {
      const folder = join(mesh.directory, name)
      const args = ['run', wasm, '--data', data, '--input-dir', inputs, '--output-dir', folder, ...options]
      const agents = [researcher, ...volunteers].map(({ pid }) => pid)
      const agentsTime = (): number => agents.reduce((sum, pid) => sum + readProcessCpuTime(pid).own, 0)
      using meter = new CpuTimeMeter(agents)
      const [started, before] = [performance.now(), agentsTime()]
      const { code, stderr } = await askee([...args, '--', '{}'])
      const results = readdirSync(folder).filter((file) => file.endsWith('.out'))
      if (code !== 0 || results.length !== LENGTHS.length) throw new Error(`askee run failed: ${stderr}`)
      // The agents' own time is no computation, and the first job pays for their warm-up.
      const cpu = (meter.read() - (agentsTime() - before)) / 1000
      const elapsed = (performance.now() - started) / 1000
      log(
        `M-30: real agents, ${name}: ${formatFigure(cpu)} s of CPU time, ${formatFigure(elapsed)} s elapsed`,
      )
      return cpu
    }
    // The first job is the hardest, because no volunteer has a record.
    const verified = await run('default')
    const strict = await run('strict', '--assurance', 'strict')
    // With a second volunteer, the long task could get a backup.
    for (const volunteer of volunteers.splice(0)) await volunteer.stop()
    volunteers.push(await addVolunteer(mesh, researcher, 'lone', 2))
    const once = await run('once', '--f', '0', '--no-referee')
    return [
      {
        id: 'M-30',
        what: `CPU time of an uneven job on ${VOLUNTEERS} real agents ÷ computing it once`,
        value: verified / once,
        unit: '×',
        least: 2.4,
        aim: 2.1,
        better: 'lower',
        references: [],
        control: { what: 'three replicas', value: strict / once },
      },
    ]
  } finally {
    stopRaising()
    await mesh.stop()
  }
}

/** Starts a volunteer, and waits until the researcher has admitted it. */
async function addVolunteer(
  mesh: AgentMeshFixture,
  { client: researcher }: RunningAgent,
  name: string,
  slots: number,
): Promise<RunningAgent> {
  const terms = { purpose: 'benchmark', kinds: ['scientific-compute' as const], private: {} }
  const { link } = (await researcher.invitations())[0] ?? (await researcher.createInvitation(terms))
  const countMachines = async () => (await researcher.invitations())[0]?.private?.machines ?? 0
  const before = await countMachines()
  const volunteer = await mesh.start(name, [], ['--unattended', '--slots', String(slots)])
  const { id } = await volunteer.client.join(link)
  await volunteer.client.agree(id, (await volunteer.client.review(id, {})).textDigest)
  await waitForCondition(`${name} has joined`, async () => (await countMachines()) > before)
  return volunteer
}
