import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { MIB } from '@askee/core/units'
import { DEFAULT_RULES } from '@askee/idle/governor/rules'
import { compileWatText } from '@askee/sandbox/testing'
import { afterAll, afterEach, describe, expect, it } from 'vitest'
import { listDescendants, readMainThreadCpuTime } from '../../../packages/sandbox/bench/processes.ts'
import {
  AgentMeshFixture,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE as purpose,
  waitForCondition,
} from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
afterEach(() => mesh.stopAgents())
afterAll(() => mesh.stop())

/** Lets the volunteer agree to a default invitation, and submits tasks that fill `mib` of memory and then compute. */
async function submit(
  requester: InProcessAgent,
  { client }: InProcessAgent,
  { count, mib, rounds }: { count: number; mib: number; rounds: number },
): Promise<void> {
  const { link } = await requester.client.createInvitation({ purpose, kinds: ['scientific-compute'] })
  const { id } = await client.join(link)
  await client.agree(id, (await client.review(id, {})).textDigest)
  const module = await compileWatText(`(module (memory (export "memory") ${16 * mib} ${16 * mib})
    (func (export "run") (local $i i64)
      (loop $next
        (local.set $i (i64.add (local.get $i) (i64.const 1)))
        (i64.store (i32.and (i32.shl (i32.wrap_i64 (local.get $i)) (i32.const 3)) (i32.const ${mib * MIB - 1}))
          (i64.mul (local.get $i) (i64.const 0x2545f4914f6cdd1d)))
        (br_if $next (i64.lt_u (local.get $i) (i64.const ${rounds}))))))`)
  const put = (bytes: Uint8Array) => requester.client.putBlock(bytes)
  await requester.client.submit({
    purpose,
    kind: 'scientific-compute',
    module: await put(module),
    inputs: await Promise.all(Array.from({ length: count }, (_, i) => put(Buffer.from(String(i))))),
    resources: { fuel: '9000000000000000', memoryBytes: mib * MIB, outputBytes: 16, wallTimeMs: 3_600_000 },
    f: 0,
    deadlineMs: 36_000_000,
    minReputation: 0,
  })
}

const workerOf = async ({ client }: InProcessAgent) => (await client.status()).worker

describe.skipIf(process.platform !== 'linux')('a volunteer with a default invitation', () => {
  it('GOV-8 uses at least 90 % of the share that the default rules allow (needs an idle machine)', async () => {
    const requester = await mesh.host('requester')
    const volunteer = await mesh.host('volunteer', requester.addresses, { slots: 'by-rules' })
    // The defaults of a computer with a user, who counts as away here.
    await volunteer.client.setRules({ rules: DEFAULT_RULES })
    const { slots } = await workerOf(volunteer)
    await submit(requester, volunteer, { count: 10 * slots, mib: 64, rounds: 3e9 })
    const after = async (rounds: number) => {
      await waitForCondition(
        'tasks',
        async () => (await workerOf(volunteer)).completed >= rounds * slots,
        600,
      )
      return { cpu: (await workerOf(volunteer)).worked?.[requester.node] ?? 0, at: performance.now() }
    }
    const [first, last] = [await after(1), await after(8)]
    const allowed = (availableParallelism() * DEFAULT_RULES.away) / 100
    const percent = (100 * (last.cpu - first.cpu)) / (last.at - first.at) / allowed
    process.stdout.write(
      `${percent.toFixed(1)} % of ${allowed} allowed CPUs, over ${Math.round(last.at - first.at)} ms\n`,
    )
    expect(percent).toBeGreaterThanOrEqual(90)
  })

  it('WSM-7 saves two tasks of 512 MiB and resumes them, without a copy in memory', async () => {
    const requester = await mesh.host('large-requester')
    const volunteer = await mesh.start('large-volunteer', requester.addresses, ['--slots', '2'])
    const mibOf = (pid: number, field: string): number =>
      Number(new RegExp(`${field}:\\s+(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1]) /
      1024
    const busy = () =>
      listDescendants(volunteer.pid).filter((pid) => (readMainThreadCpuTime(pid) ?? 0n) > 1.5e9)
    const idle = mibOf(volunteer.pid, 'VmRSS')
    await submit(requester, volunteer, { count: 2, mib: 512, rounds: 1e13 })
    await waitForCondition('two tasks', async () => busy().length === 2)
    await volunteer.client.pause({ until: 'resumed' })
    await waitForCondition('their end', async () => busy().length === 0)
    expect((await volunteer.client.status()).storage.bytes).toBeGreaterThan(500 * MIB)
    await volunteer.client.resumeWork()
    await waitForCondition('two resumed tasks', async () => busy().length === 2)
    const peak = mibOf(volunteer.pid, 'VmHWM')
    process.stdout.write(
      `The agent took ${idle.toFixed(0)} MiB when idle, and ${peak.toFixed(0)} MiB at its peak\n`,
    )
    expect(peak - idle).toBeLessThan(256)
  })
})
