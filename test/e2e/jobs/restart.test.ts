import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { loadModule, WORKLOADS } from '@askee/workloads'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { prepareTlc } from '../../../scripts/tlc.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { createConsentRecording, createReplicationRecording } from '../specs/models.ts'
import { findViolation } from '../specs/replay.ts'
import { labelAnswersUsingHonestNodes, readTraces } from '../specs/trace-files.ts'

/** Test timeout. It is long because tasks run at idle priority and can take minutes on a busy machine. */
const DEADLINE_MS = 1_200_000

const missing = await prepareTlc()

const mesh = new AgentMeshFixture()
const traces = join(mesh.directory, 'traces')
afterAll(async () => {
  vi.unstubAllEnvs()
  await mesh.stop()
})

async function submitPrimes(
  requester: RunningAgent,
  { f = 1, size = 'default' }: { readonly f?: number; readonly size?: 'small' | 'default' } = {},
): Promise<{ id: string; tasks: number }> {
  const workload = WORKLOADS.get('primes')!
  const inputs = workload.plan(size).next().value as readonly Uint8Array[]
  const module = await requester.client.putBlock(await loadModule(workload.moduleName))
  const digests: string[] = []
  for (const input of inputs) digests.push(await requester.client.putBlock(input))
  const { id } = await requester.client.submit({
    purpose: TEST_CONSENT_PURPOSE,
    kind: 'scientific-compute',
    module,
    inputs: digests,
    resources: { fuel: '10000000000', memoryBytes: 64 * 1_048_576, outputBytes: 4096, wallTimeMs: 60_000 },
    f,
    deadlineMs: 300_000,
    minReputation: 0,
  })
  return { id, tasks: inputs.length }
}

async function accepted(requester: RunningAgent, id: string) {
  const { tasks } = await requester.client.campaign(id)
  return tasks.filter((task) => task.state === 'accepted')
}

describe('a mesh of real agents', () => {
  let requester: RunningAgent
  /** Workers that have a consent for the requester. */
  let workers: RunningAgent[]
  /** One node without a consent, and one whose consent allows too little memory. */
  let others: RunningAgent[]
  /** Id of a campaign without replication (f = 0). */
  let unreplicated = ''

  beforeAll(async () => {
    mkdirSync(traces)
    vi.stubEnv('ASKEE_TRACES', traces)
    vi.stubEnv('NODE_OPTIONS', `--import=${fileURLToPath(new URL('../specs/tracer.ts', import.meta.url))}`)
    requester = await mesh.start('requester')
    workers = await Promise.all(['a', 'b', 'c'].map((name) => mesh.startGated(name, requester.addresses)))
    others = await Promise.all(['without', 'narrow'].map((name) => mesh.start(name, requester.addresses)))
    await Promise.all(workers.map((worker) => grantTestConsent(worker, requester)))
    await grantTestConsent(others[1]!, requester, { ramMbMax: 32 })
  }, DEADLINE_MS)

  it(
    'CON-1 CMP-6 gives work only to nodes whose consent covers the work, and a worker keeps its credit after kill -9',
    async () => {
      const all = [...workers, ...others].length
      await waitForCondition('all peers', async () => (await requester.client.status()).peers.length === all)
      const { id } = await submitPrimes(requester, { size: 'small' })
      // Two equal answers decide a task.
      const paid = Object.keys((await requester.client.wait(id)).credit)
      expect(paid.length).toBeGreaterThanOrEqual(2)
      expect(workers.map((worker) => worker.node)).toEqual(expect.arrayContaining(paid))
      for (const other of others) {
        expect((await other.client.status()).worker).toMatchObject({ completed: 0, leases: [] })
      }

      const place = workers.findIndex(({ node }) => node === paid[0])
      const first = workers[place]!
      let earned: string | undefined
      await waitForCondition('all settled', async () => {
        const { credit, leases } = (await first.client.status()).worker
        earned = credit[requester.node]
        const { credit: owed } = await requester.client.campaign(id)
        return leases.length === 0 && earned !== undefined && earned === owed[first.node]
      })
      await first.kill()
      const again = await mesh.startGated('abc'[place]!, requester.addresses)
      workers[place] = again
      expect((await again.client.status()).worker.credit[requester.node]).toBe(earned)
    },
    DEADLINE_MS,
  )

  it(
    'CMP-2 continues after kill -9 of the requester without losing or repeating accepted results',
    async () => {
      const openGate = mesh.closeGate()
      const { id, tasks } = await submitPrimes(requester)

      await waitForCondition('some tasks accepted', async () => (await accepted(requester, id)).length >= 4)
      const before = await accepted(requester, id)
      await requester.kill()
      openGate()
      requester = await mesh.start('requester')

      const resumed = await accepted(requester, id)
      expect(resumed.map((task) => task.index)).toEqual(
        expect.arrayContaining(before.map((task) => task.index)),
      )
      const { tasks: after, state, credit } = await requester.client.wait(id)
      expect(state).toBe('finished')
      expect(after.filter((task) => task.state === 'accepted')).toHaveLength(tasks)
      for (const task of before) {
        expect(after[task.index]?.result).toEqual(task.result)
        expect(after[task.index]?.replicas).toBe(task.replicas)
      }
      const answer = after.reduce((sum, task) => sum + countIn(task.result!.output), 0)
      expect(answer).toBe(5_761_455)
      // Every accepted task credits at most its 2f+1 replicas once: nothing was accepted twice.
      const agreed = after.reduce((sum, task) => sum + BigInt(task.result!.fuel), 0n)
      const credited = Object.values(credit).reduce((sum, fuel) => sum + BigInt(fuel), 0n)
      expect(credited).toBeGreaterThanOrEqual(2n * agreed)
      expect(credited).toBeLessThanOrEqual(3n * agreed)
    },
    DEADLINE_MS,
  )

  it(
    'CMP-4 finishes when a worker is killed in the middle',
    async () => {
      const openGate = mesh.closeGate()
      const { id, tasks } = await submitPrimes(requester)
      await waitForCondition('some tasks accepted', async () => (await accepted(requester, id)).length >= 2)
      await workers[0]?.kill()
      openGate()
      const { tasks: after, accused } = await requester.client.wait(id)
      expect(after.filter((task) => task.state === 'accepted')).toHaveLength(tasks)
      expect(accused).toEqual([])
    },
    DEADLINE_MS,
  )

  it(
    'CMP-4 finishes when the only volunteer restarts in the middle',
    async () => {
      // The first requester has other volunteers; this one has only `worker`.
      const [alone, worker] = others as [RunningAgent, RunningAgent]
      await grantTestConsent(worker, alone)
      const { id, tasks } = await submitPrimes(alone, { f: 0 })
      unreplicated = id
      await waitForCondition('a task accepted', async () => (await accepted(alone, id)).length >= 1)
      await worker.stop()
      await mesh.start('narrow', alone.addresses)
      const { tasks: after, accused } = await alone.client.wait(id)
      expect(after.filter((task) => task.state === 'accepted')).toHaveLength(tasks)
      expect(accused).toEqual([])
    },
    DEADLINE_MS,
  )

  it.skipIf(missing !== null)(
    'SPC-1 CMP-2 produces traces that conform to the specification across requester restarts',
    async () => {
      const isSingle = (of: string): boolean => of.startsWith(`${unreplicated}/`)
      for (const f of [0, 1]) {
        const votes = readTraces(traces, 'ReplicationTrace', (of) => isSingle(of) === (f === 0))
        const nodes = new Set(votes.flat().flatMap(({ node }) => (node === '' ? [] : [String(node)])))
        expect(
          await findViolation(
            createReplicationRecording([...nodes], [], labelAnswersUsingHonestNodes(votes, []), f),
          ),
        ).toBeNull()
        const isTakenOver = votes.some((trace) => {
          const events = trace.map(({ event }) => event)
          return events.includes('restarted') && events.indexOf('accepted') > events.indexOf('restarted')
        })
        expect(isTakenOver).toBe(f === 1)
      }
      expect(await findViolation(createConsentRecording(readTraces(traces, 'ConsentTrace')))).toBeNull()
    },
    DEADLINE_MS,
  )
})

/** Parses the decimal count that the primes task writes. */
function countIn(base64: string): number {
  return Number(Buffer.from(base64, 'base64').toString())
}
