import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { loadModule, WORKLOADS } from '@askee/workloads'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { prepareTlc } from '../../../scripts/tlc.ts'
import { createConsentRecording, createGovernorRecording } from '../../e2e/specs/models.ts'
import { createRefereeRecording } from '../../e2e/specs/referee-recorder.ts'
import { findUnrecordedEvents, findViolation, type TraceRecording } from '../../e2e/specs/replay.ts'
import { readTraces } from '../../e2e/specs/trace-files.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { expectCorrectReport, runSimulateCommand } from '../../fixtures/simulation.ts'

const missing = await prepareTlc()

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'askee-traces-'))
  vi.stubEnv('ASKEE_TRACES', folder)
  vi.stubEnv(
    'NODE_OPTIONS',
    `--import=${fileURLToPath(new URL('../../e2e/specs/tracer.ts', import.meta.url))}`,
  )
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(folder, { recursive: true })
})

async function expectAllowed(...recordings: readonly TraceRecording[]): Promise<void> {
  for (const recording of recordings) {
    expect(recording.traces.length, recording.specification).toBeGreaterThan(0)
    expect(await findViolation(recording)).toBeNull()
  }
}

/** Submits short tasks that count primes. There are enough to keep the campaign running until the test ends. */
async function submit(requester: RunningAgent): Promise<void> {
  const workload = WORKLOADS.get('primes')!
  const range = new Uint8Array(BigUint64Array.of(0n, 50_000_000n).buffer)
  await requester.client.submit({
    purpose: TEST_CONSENT_PURPOSE,
    kind: 'scientific-compute',
    module: await requester.client.putBlock(await loadModule(workload.moduleName)),
    inputs: Array(300).fill(await requester.client.putBlock(range)),
    resources: { fuel: '10000000000', memoryBytes: 64 * 1_048_576, outputBytes: 4096, wallTimeMs: 60_000 },
    ...{ f: 0, deadlineMs: 300_000, minReputation: 0 },
  })
}

describe.skipIf(missing !== null)('traces of agent processes conform to the specifications', () => {
  it('SPC-1 SIM-1 a simulation with two colluders and a crashing node conforms to the referee and consent specifications', async () => {
    const faults = ['--nodes', '5', '--faulty', '3', '--f', '1', '--faults', 'colluder,crasher']
    const { report } = await runSimulateCommand(...faults, '--workload', 'primes')
    expectCorrectReport(report)
    expect(report.accused).toHaveLength(2)
    const traces = readTraces(folder, 'RefereeTrace')
    // The simulation has compared each final result with its reference run.
    const accepted = traces.flat().filter(({ event }) => event === 'accepted')
    const right = new Map(accepted.map(({ task, answer }) => [task, answer]))
    await expectAllowed(
      createRefereeRecording(traces, report.accused, (output, task) => output === right.get(task)),
      createConsentRecording(readTraces(folder, 'ConsentTrace')),
    )
  })

  it('SPC-1 the consent and governor specifications hold when the user pauses work, or suspends or revokes the consent', async () => {
    const mesh = new AgentMeshFixture()
    try {
      const requester = await mesh.start('requester')
      const worker = await mesh.start('worker', requester.addresses)
      await grantTestConsent(worker, requester)
      const [consent] = await worker.client.consents()
      await submit(requester)
      const working = () =>
        waitForCondition('a task runs', async () => (await worker.client.state()).running.length > 0)
      const id = consent!.id
      await waitForCondition(
        'a task is done',
        async () => (await worker.client.status()).worker.completed > 0,
      )
      const wishes = [
        () => worker.client.suspend(id, 'a test'),
        () => worker.client.resume(id),
        () => worker.client.pause({ until: 'resumed' }),
        () => worker.client.runAnyway({ forMs: 60_000 }),
        () => worker.client.finish(),
        () => worker.client.resumeWork(),
        () => worker.client.revoke(id, 'a test'),
      ]
      for (const [i, wish] of wishes.entries()) {
        if (i % 2 === 0) await working()
        await wish()
      }
    } finally {
      await mesh.stop()
    }
    const consents = createConsentRecording(readTraces(folder, 'ConsentTrace'))
    const governor = createGovernorRecording(readTraces(folder, 'GovernorTrace'))
    await expectAllowed(consents, governor)
    expect(findUnrecordedEvents(consents)).toEqual(['refused', 'renewed', 'late', 'expired'])
    const wishes = ['paused', 'anyway', 'finish', 'resumed']
    expect(wishes.filter((wish) => findUnrecordedEvents(governor).includes(wish))).toEqual([])
  })
})
