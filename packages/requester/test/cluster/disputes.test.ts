import { Readable } from 'node:stream'
import { type FraudProof, verifyFraudProof } from '@askee/compute-protocol/disputes/proof'
import { replayUntilFuel } from '@askee/compute-protocol/disputes/replay'
import { type Manifest, signManifest, verifyManifest } from '@askee/compute-protocol/manifest'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { FACTORS_PROOF_FEATURE } from '@askee/compute-protocol/proofs'
import {
  type CampaignId,
  type Digest,
  decode,
  encode,
  errorCode,
  type Fuel,
  silentLogger,
  systemClock,
  systemRandom,
  systemTimers,
} from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import {
  createPortableExecutor,
  type ExecutionOutcome,
  type Executor,
  encodeTaskCheckpoint,
  extractCheckpointState,
} from '@askee/sandbox'
import { buildExecutionRequest, buildInstrumentedTask } from '@askee/sandbox/testing'
import { prepareTask } from '@askee/wasi'
import { type Code, get, i32, ModuleBuilder, type } from '@askee/wasm/testing'
import { loadModule, WORKLOADS, type Workload } from '@askee/workloads'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { z } from 'zod'
import type { CampaignReport, CampaignSpec, Requester } from '../../src/api.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { onVirtualTime } from './support/real-executor.ts'

/** A small workload with several steps. */
const WORKLOAD = WORKLOADS.get('softmax-regression') as Workload
const [INPUT, OTHER] = WORKLOAD.plan('small').next().value as [Uint8Array, Uint8Array]
const RESOURCES = { ...WORKLOAD.resources, wallTime: 20_000 }

let sandbox: Executor
let spec: CampaignSpec
beforeAll(async () => {
  sandbox = createPortableExecutor(
    { clock: systemClock, timers: systemTimers, logger: silentLogger },
    { niceness: 0, spares: 2 },
  )
  await sandbox.start()
  const module = await loadModule(WORKLOAD.moduleName)
  const more = { module, inputs: [INPUT], resources: RESOURCES, deadline: 60_000 }
  spec = createCampaignSpec(0, { ...more, assurance: 'adaptive' })
})
afterAll(() => sandbox.stop())

let cluster: Cluster
let executor: Executor
beforeEach(() => {
  cluster = new Cluster()
  executor = onVirtualTime(cluster.time, sandbox, 'instant')
})
afterEach(() => cluster.stop())

/** An executor that returns a forged result, and repeats it when asked for a trace. */
function forger(): Executor {
  return overrideMethods(executor, {
    async execute(request) {
      const execution = await executor.execute(request)
      const outcome = execution.outcome.then((one) =>
        one.kind === 'completed'
          ? { ...one, result: { ...one.result, output: Uint8Array.of(...one.result.output, 1) } }
          : one,
      )
      return overrideMethods(execution, { outcome })
    },
  })
}

/** An executor that cheats by running the task on a different input. */
function idler(): Executor {
  return overrideMethods(executor, {
    execute: ({ resumeFrom, ...request }) =>
      executor.execute({
        ...request,
        input: OTHER,
        ...(resumeFrom && {
          resumeFrom: encodeTaskCheckpoint(request.module, OTHER, extractCheckpointState(resumeFrom)),
        }),
      }),
  })
}

/** Builds a campaign for a WASI program that runs long enough to span several steps after conversion to `step`. */
async function wasiSpec(): Promise<CampaignSpec> {
  const builder = new ModuleBuilder()
  builder.importFunction('wasi_snapshot_preview1', 'sched_yield', [], [type.i32])
  builder.memory(1, null).exportMemory()
  const body = Array.from({ length: 500 }, (): Code => [i32(1), 0x1a])
  const loop: Code = [0x03, 0x40, body, get(0), i32(1), 0x6a, 0x22, 0, i32(4_000_000), 0x49, 0x0d, 0, 0x0b]
  const program = builder.exportFunction('_start', builder.func([], [], [type.i32], loop)).bytes()
  const resources = { ...RESOURCES, fuel: (2n ** 40n) as Fuel, memoryBytes: 16 * 1024 ** 2 }
  return {
    ...spec,
    module: (await prepareTask(program, resources)).module,
    inputs: [new Uint8Array()],
    resources,
  }
}

async function begin(request = spec): Promise<{ requester: Requester; id: CampaignId }> {
  const checkExecutor = overrideMethods(executor, { stop: async () => {} })
  const requester = await cluster.requester(':memory:', { checkExecutor })
  return { requester, id: await requester.submit(request) }
}

async function compute(): Promise<{ requester: Requester; report: CampaignReport }> {
  const { requester, id } = await begin()
  return { requester, report: await requester.wait(id) }
}

describe('a dispute between two volunteers', () => {
  it.each([
    ['forges its result', forger],
    ['computes another task', idler],
  ])('CMP-8 produces a publicly verifiable fraud proof against a node that %s', async (_, liar) => {
    const guilty = await cluster.volunteer(undefined, { executor: liar() })
    await cluster.volunteer(undefined, { executor })
    const { requester, report } = await compute()
    expect(report.tasks).toMatchObject([{ state: 'accepted', replicas: 2 }])
    expect(report.accused).toMatchObject([{ node: guilty.id, offence: 'wrong-result' }])
    const proof = requester.proof(report.id, report.accused[0]?.proof ?? ('' as never)) ?? new Uint8Array()
    expect(await verifyFraudProof(proof, executor)).toMatchObject({
      node: guilty.id,
      campaign: { id: report.id },
    })
  })

  it("CMP-12 narrows a WASI program's run down to a single step", async () => {
    const guilty = await cluster.volunteer(undefined, { executor: forger() })
    await cluster.volunteer(undefined, { executor })
    const { requester, id } = await begin(await cluster.time.hold(wasiSpec()))
    const { accused } = await requester.wait(id)
    expect(accused).toMatchObject([{ node: guilty.id, proof: expect.any(String) }])
    const proof = requester.proof(id, accused[0]?.proof as Digest) as Uint8Array
    expect(decode(proof, z.object({ from: z.unknown() }), proof.byteLength).from).not.toBeNull()
    expect(await verifyFraudProof(proof, executor)).toMatchObject({ node: guilty.id })
  })

  it.each([
    ['from a checkpoint', { f: 0 }],
    ['is a proof', { v: 3, engines: 'any', needs: [FACTORS_PROOF_FEATURE] }],
  ] as const)('CMP-8 convicts nobody if an honest result differs from a replay: %s', async (why, terms) => {
    await cluster.volunteer(undefined, { executor: forger() })
    await cluster.volunteer(undefined, { executor })
    const { requester, report } = await compute()
    const bytes = requester.proof(report.id, report.accused[0]?.proof as Digest) as Uint8Array
    const proof = decode(bytes, z.custom<FraudProof>(), bytes.byteLength)
    const framer = createIdentity(systemRandom)
    const changed = { ...verifyManifest(proof.manifest).manifest, requester: framer.id, ...terms }
    const { bytes: manifest } = signManifest(framer, changed as Manifest)
    const framed = encode({ ...proof, manifest, said: { ...proof.said, kind: 'receipts' } })
    await expect(verifyFraudProof(framed, executor)).rejects.toThrow(why)
  })

  it('CMP-8 rejects a fraud proof with any byte changed', async () => {
    await cluster.volunteer(undefined, { executor: forger() })
    await cluster.volunteer(undefined, { executor })
    const { requester, report } = await compute()
    const proof = requester.proof(report.id, report.accused[0]?.proof as Digest) as Uint8Array
    const refused = await Promise.all(
      Array.from({ length: 100 }, (_, i) => {
        const at = Math.floor((i * proof.byteLength) / 100)
        const changed = proof.with(at, (proof[at] as number) ^ 1)
        return verifyFraudProof(changed, executor).then(() => at, errorCode)
      }),
    )
    expect(refused.filter((code) => !/^(codec|signature|compute)\//.test(String(code)))).toEqual([])
  })

  it('NET-8 is left to the referee if a state is too large, and that state is not read', async () => {
    const refusals: unknown[] = []
    const withLargeState = overrideMethods(executor, {
      async execute(request) {
        // Only a replay has its own output spool.
        if (request.outputSpool)
          await request.spool?.(Readable.from([]), 2 ** 30).catch((error) => refusals.push(errorCode(error)))
        return executor.execute(request)
      },
    })
    const guilty = await cluster.volunteer(undefined, { executor: forger() })
    await cluster.volunteer(undefined, { executor: withLargeState })
    expect((await compute()).report.accused).toMatchObject([{ node: guilty.id, refereed: true }])
    expect(refusals).toEqual(['compute/large-state'])
  })

  it('CMP-12 is settled by the referee when the cheating node provides no trace', async () => {
    const guilty = await cluster.volunteer(undefined, {
      executor: forger(),
      wrapMesh: (mesh) =>
        overrideMethods(mesh, {
          handle: (protocol, limits, handler) =>
            protocol === COMPUTE_PROTOCOL_IDS.trace ? () => {} : mesh.handle(protocol, limits, handler),
        }),
    })
    await cluster.volunteer(undefined, { executor })
    const { requester, id } = await begin()
    const report = await requester.wait(id)
    expect(report.tasks).toMatchObject([{ state: 'accepted', replicas: 2 }])
    expect(report.accused).toMatchObject([{ node: guilty.id, refereed: true }])
  })
})

it('NET-8 a replay reaches the same trace point without holding a large output', async () => {
  const size = 520 * 65_536
  const body = `(func (export "step") (result i32) (call $output_write (i32.const 0) (i32.const ${size})) (i32.const 0))`
  const bytes = await buildInstrumentedTask({ pages: [520, 520], body })
  const request = buildExecutionRequest(bytes, { limits: { memoryBytes: size, outputBytes: size } })
  const { fuel } = request.limits
  const held: number[] = []
  const replay = (isStreamed: boolean) => {
    const run = async (module: Uint8Array, range: object): Promise<ExecutionOutcome> => {
      const outcome = await (await sandbox.execute({ ...request, module, ...(isStreamed && range) })).outcome
      if (outcome.kind === 'completed') held.push(outcome.result.output.byteLength)
      return outcome
    }
    return replayUntilFuel({ module: '0'.repeat(64) as Digest, bytes, input: request.input, fuel, run }, fuel)
  }
  expect(await replay(true)).toEqual(await replay(false))
  expect(held).toEqual([0, size])
})
