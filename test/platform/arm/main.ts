/**
 * `npm run test:platform -- arm`: checks that ARM64 and x64 compute identical floating-point results. An ARM64 volunteer under qemu is
 * paired with an x64 volunteer, once for each engine. Each result needs two equal votes, so a campaign completes only if both
 * volunteers agree on every output byte and on the fuel.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { dirname, join } from 'node:path'
import { locateNativeBinaries } from '@askee/sandbox'
import { loadModule, runWorkloadPlan, WORKLOADS, type Workload } from '@askee/workloads'
import { traceGeneratedTask } from '../../../packages/wasm/test/support/steps.ts'
import { raiseChildPriorities } from '../../escape/processes.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { findMissingArmPrerequisite, installArmAskee } from './qemu.ts'

const missing = findMissingArmPrerequisite()
if (missing !== null) {
  console.error(`This test needs qemu: ${missing}`)
  process.exit(1)
}
process.env.ASKEE_UNATTENDED = '1'

const armAskee = installArmAskee()
compareGeneratedTasks(join(dirname(armAskee), 'node'))

const mesh = new AgentMeshFixture()
try {
  const requester = await mesh.host('requester', [], { executor: 'portable' })
  const arm = await mesh.start('arm64', requester.addresses, ['--executor', 'portable'], armAskee)
  // At the lowest priority, an emulated runner would not start in time on a busy machine.
  for (const pid of [arm.pid, process.pid]) raiseChildPriorities(pid)
  await grantTestConsent(arm, requester)
  for (const executor of 'missing' in locateNativeBinaries()
    ? (['portable'] as const)
    : (['portable', 'native'] as const)) {
    const x64 = await mesh.host(executor, requester.addresses, { executor })
    const { engine } = (await x64.client.status()).executor
    await grantTestConsent(x64, requester)
    for (const name of ['lennard-jones', 'softmax-regression']) {
      const workload = WORKLOADS.get(name)!
      const answer = await runWorkloadPlan(workload.plan('small'), (inputs) =>
        compute(requester, workload, inputs, [arm.node, x64.node]),
      )
      assert.equal(answer, workload.expected('small'))
      console.log(`${name}: V8 on arm64 and ${engine} on x64 agree on ${answer}`)
    }
    await x64.stop()
  }
} finally {
  await mesh.stop()
}
process.exit(0)

/** The two architectures produce NaNs of opposite sign, so any canonicalization that the optimizer drops shows here. */
function compareGeneratedTasks(armNode: string): void {
  const seeds = Array.from({ length: 60 }, (_, seed) => seed)
  const script = `
    const { traceGeneratedTask } = await import(process.argv[1])
    for (const seed of [${seeds}]) console.log(traceGeneratedTask(seed, seed % 2 === 0 ? 'stress' : true))`
  const steps = import.meta.resolve('../../../packages/wasm/test/support/steps.ts')
  const traces = execFileSync(armNode, ['--input-type=module', '-e', script, steps], { encoding: 'utf8' })
  assert.deepEqual(
    traces.trim().split('\n'),
    seeds.map((seed) => traceGeneratedTask(seed, false)),
  )
  console.log(
    `${seeds.length} generated tasks: optimized on arm64 and unoptimized on x64 agree after every step`,
  )
}

async function compute(
  { client }: InProcessAgent,
  { moduleName, resources }: Workload,
  inputs: readonly Uint8Array[],
  volunteers: readonly string[],
): Promise<Uint8Array[]> {
  const { id } = await client.submit({
    purpose: TEST_CONSENT_PURPOSE,
    kind: 'scientific-compute',
    module: await client.putBlock(await loadModule(moduleName)),
    inputs: await Promise.all(inputs.map((input) => client.putBlock(input))),
    resources: { ...resources, fuel: String(resources.fuel), wallTimeMs: 300_000 },
    f: 1,
    deadlineMs: 600_000,
    minReputation: 0,
  })
  await waitForCondition(`campaign ${id}`, async () => (await client.campaign(id)).state !== 'running', 600)
  const { tasks, credit, accused } = await client.campaign(id)
  const fuel = String(tasks.reduce((sum, { result }) => sum + BigInt(result?.fuel ?? 0), 0n))
  assert.deepEqual(accused, [])
  // Each volunteer is credited with all the fuel, so each one voted for every accepted result.
  assert.deepEqual(credit, Object.fromEntries(volunteers.map((node) => [node, fuel])))
  return tasks.map(({ result }) => Buffer.from(result?.output ?? '', 'base64'))
}
