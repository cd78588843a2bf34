import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { locateNativeBinaries } from '@askee/sandbox'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { listLeafDescendants, readMainThreadCpuTime } from '../../../packages/sandbox/bench/processes.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const mesh = new AgentMeshFixture()
afterAll(() => mesh.stop())

async function processorLine({ client, node }: RunningAgent): Promise<string | undefined> {
  const text = await client.consentText({
    requester: node,
    purpose: 'end-to-end test',
    kinds: ['scientific-compute'],
    lifetimeMs: 3_600_000,
    cpuPercentMax: 25,
    ramMbMax: 512,
    storageGbMax: 1,
    bandwidthMbpsMax: 1000,
    maxDurationHours: 1,
    minReputation: 0,
  })
  return text.split('\n').find((line) => line.startsWith('Processor:'))
}

/** Nanoseconds that a process spent running and waiting on the run queue. */
function timesOf(pid: number): { ran: number; waited: number } {
  const [ran = 0, waited = 0] = readFileSync(`/proc/${pid}/schedstat`, 'latin1').split(' ').map(Number)
  return { ran, waited }
}

function childrenNamed(parent: number, name: string): number {
  return Number(execFileSync('pgrep', ['--parent', String(parent), '--exact', name], { encoding: 'utf8' }))
}

describe.skipIf(process.platform !== 'linux')('the CPU limit set by the rules', () => {
  const TASKS = 2
  const MEASURED_MS = 10_000
  let modules: CompiledTestModules
  beforeAll(async () => {
    modules = await compileModules(['endless'])
    // Rules apply only to a machine that is not marked as unattended.
    delete process.env.ASKEE_UNATTENDED
  })
  afterAll(() => {
    process.env.ASKEE_UNATTENDED = '1'
    modules.remove()
  })

  const engines = [{ executor: 'portable' }, { executor: 'v8' }]
  // Run concurrently: the tests mostly wait, and each uses at most a quarter of the CPU.
  it.concurrent.each('missing' in locateNativeBinaries() ? engines : [...engines, { executor: 'native' }])(
    'GOV-7 GOV-3 GOV-6 CON-3 limits tasks on the $executor executor to 25 ± 2 % of a CPU (less if the machine is busy)',
    async ({ executor }) => {
      const requester = await mesh.start(`requester-${executor}`)
      const options = ['--slots', String(TASKS), '--executor', executor]
      const volunteer = await mesh.start(`volunteer-${executor}`, requester.addresses, options)
      const others = ['processor', 'network', 'memory', 'battery', 'temperature'].map(
        (rule) => `${rule}: off`,
      )
      await volunteer.client.setRules({
        text: ['away: quiet', 'here: quiet', 'metered: work', ...others].join('\n'),
      })
      await grantTestConsent(volunteer, requester)
      expect(await processorLine(volunteer)).toMatch(/up to 25 % of one processor for each task/)
      await requester.client.submit({
        purpose: TEST_CONSENT_PURPOSE,
        kind: 'scientific-compute',
        module: await requester.client.putBlock(readFileSync(modules.path('endless'))),
        inputs: await Promise.all([0, 1].map((index) => requester.client.putBlock(Uint8Array.of(index)))),
        resources: { fuel: '9000000000000000', memoryBytes: 65_536, outputBytes: 16, wallTimeMs: 600_000 },
        f: 0,
        deadlineMs: 3_600_000,
        minReputation: 0,
      })
      let tasks: number[] = []
      await waitForCondition('busy tasks', async () => {
        tasks = listLeafDescendants(volunteer.pid).filter(
          (pid) => (readMainThreadCpuTime(pid) ?? 0n) > 300_000_000n,
        )
        return tasks.length === TASKS
      })
      const isUnderPressure = async () =>
        (await volunteer.client.state()).reasons.some(({ code }) => code === 'safety/felt-late')
      const measure = async () => {
        const before = tasks.map(timesOf)
        const begun = performance.now()
        // A busy machine causes real scheduling pressure, which lowers the limit.
        let limit = 25
        while (performance.now() - begun < MEASURED_MS) {
          await new Promise((resolve) => setTimeout(resolve, 1000))
          if (await isUnderPressure())
            limit = Math.min(limit, (await volunteer.client.status()).worker.processor?.allowed ?? limit)
        }
        const all = (performance.now() - begun) * 1e6 * availableParallelism()
        const percent = (key: 'ran' | 'waited'): number =>
          tasks.reduce((sum, pid, i) => sum + timesOf(pid)[key] - (before[i]?.[key] ?? 0), 0) / (all / 100)
        expect(percent('ran')).toBeLessThan(27)
        // Tasks yield to other load, so count their waiting time too.
        expect(percent('ran') + percent('waited')).toBeGreaterThan(limit - 2)
        const { worker } = await volunteer.client.status()
        expect(worker.processor?.used).toBeGreaterThan(0)
        expect(worker.processor?.used).toBeLessThan(27)
      }
      // A stall of the throttling process distorts a measurement, which is then repeated.
      await measure().catch(measure).catch(measure)
      const { consents } = await volunteer.client.status()
      expect(consents.live).toMatchObject([
        { running: TASKS, use: { memoryBytes: { allowed: 512 * 2 ** 20 } } },
      ])
      expect(consents.live[0]?.use?.memoryBytes.used).toBeGreaterThan(1e6)

      // Simulate scheduling pressure by delaying the process that measures wake-up latency.
      const freezer = childrenNamed(volunteer.pid, 'askee-freezer')
      const late = setInterval(() => {
        process.kill(freezer, 'SIGSTOP')
        setTimeout(() => process.kill(freezer, 'SIGCONT'), 60)
      }, 90)
      await waitForCondition('the reason', isUnderPressure).finally(() => clearInterval(late))
      expect((await volunteer.client.status()).worker.processor?.allowed).toBeLessThan(25)
    },
  )
})
