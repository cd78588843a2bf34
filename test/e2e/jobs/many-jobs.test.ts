import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { groupJobs } from '@askee/client'
import { chooseCaseCount } from '@askee/core/testing'
import { afterAll, expect, it } from 'vitest'
import { allocatedBytes } from '../../../packages/store/test/support/folder.ts'
import { median } from '../../bench/statistics.ts'
import { askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import { writeJobProgram } from '../../fixtures/job-program.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'

const [BASELINE_JOBS, JOBS] = chooseCaseCount([10, 30], [50, 500])
/** The jobs of a round run together. After each round, those of the earlier ones are deleted. */
const ROUND = 5
/** The server is killed during these rounds. It then runs the second half without a restart, so that a leak shows. */
const KILLED_AFTER = chooseCaseCount([0, 10], [0, 100, 175, 245])
const TICK_MS = 10
const TIMED_PAIRS = chooseCaseCount(1, 15)

const mesh = new AgentMeshFixture()
afterAll(() => mesh.stop())
const at = (name: string): string => join(mesh.directory, name)
const data = ['--data', at('server')]

/** CPU time stands for duration, because it depends less on the machine's load. */
function cpuMs(pid: number, whose: 'own' | 'children'): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
  const first = whose === 'own' ? 11 : 13
  return TICK_MS * (Number(fields[first]) + Number(fields[first + 1]))
}

it.skipIf(process.platform !== 'linux')(
  `OPS-4 a server is as small and as fast after ${JOBS} jobs as after ${BASELINE_JOBS}`,
  async () => {
    await writeJobProgram(at('p.wasm'))
    const volunteer = await mesh.start('volunteer', [], ['--unattended', '--executor', 'portable'])
    const start = (name = 'server') => mesh.start(name, volunteer.addresses, ['--unattended'])
    let server = await start()
    await grantTestConsent(volunteer, server)
    const jobs = async () => groupJobs(await server.client.campaigns())

    const runRound = async (first: number): Promise<void> => {
      const old = (await jobs()).map(({ title }) => title)
      const names = Array.from({ length: ROUND }, (_, i) => `job-${first + i}`)
      // No volunteer has agreed to the first job, which is cancelled. Two of the others have a failure, and one a large output.
      const runs = names.map((name, i) =>
        runAskeeInReusedProcess([
          ...[
            'run',
            at('p.wasm'),
            ...data,
            '--f',
            '0',
            '--purpose',
            i === 0 ? 'other' : TEST_CONSENT_PURPOSE,
          ],
          ...[
            '--name',
            name,
            '--output-dir',
            at(`out/${name}`),
            '--sweep',
            `w=a${name},${'cftbc'[i]}${name}`,
            '--',
            '{w}',
          ],
        ]),
      )
      await waitForCondition(
        'the submissions',
        async () => (await jobs()).filter(({ title }) => names.includes(title)).length === ROUND,
      )
      if (KILLED_AFTER.includes(first)) {
        await server.kill()
        server = await start()
      }
      await runAskeeInReusedProcess(['jobs', 'cancel', `job-${first}`, ...data])
      const ended = await Promise.all(runs)
      expect(
        ended.map(({ code }) => code),
        ended.map(({ stderr }) => stderr).join(''),
      ).toEqual([1, 1, 1, 0, 0])
      if (old.length > 0) await runAskeeInReusedProcess(['jobs', 'delete', ...old, '--force', ...data])
      expect((await jobs()).map(({ state }) => state).sort()).toEqual([
        'cancelled',
        'failed',
        'failed',
        'finished',
        'finished',
      ])
      rmSync(at('out'), { recursive: true })
    }

    const timeAgent = async (name: string) => {
      const agent = await start(name)
      const startMs = cpuMs(agent.pid, 'own')
      const before = cpuMs(process.pid, 'children')
      const { code, stdout } = await askee(['jobs', '--data', at(name)])
      const listMs = cpuMs(process.pid, 'children') - before
      expect([code, stdout.includes('job-')]).toEqual([0, name === 'server'])
      await agent.stop()
      return { startMs, listMs }
    }

    const measure = async () => {
      const memoryKb = Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${server.pid}/status`, 'utf8'))?.[1])
      await server.stop()
      const diskKb = allocatedBytes(at('server')) / 1024
      // Even CPU times drift with the machine's load, so each is divided by that of an agent without jobs.
      const [starts, lists]: [number[], number[]] = [[], []]
      for (let i = 0; i < TIMED_PAIRS; i++) {
        const [own, reference] = [await timeAgent('server'), await timeAgent('reference')]
        starts.push(own.startMs / reference.startMs)
        lists.push(own.listMs / reference.listMs)
      }
      server = await start()
      return { memoryKb, diskKb, start: median(starts), list: median(lists) }
    }

    for (let first = 0; first < BASELINE_JOBS; first += ROUND) await runRound(first)
    const early = await measure()
    for (let first = BASELINE_JOBS; first < JOBS; first += ROUND) await runRound(first)
    const late = await measure()
    console.table({ [BASELINE_JOBS]: early, [JOBS]: late })
    // The CPU times of a single pair of runs differ too much by chance.
    for (const name of chooseCaseCount(['memoryKb', 'diskKb'], Object.keys(early)) as (keyof typeof early)[])
      expect.soft(late[name], name).toBeLessThanOrEqual(1.2 * early[name])
  },
  3_600_000,
)
