import { type CampaignId, type Digest, errorCode, silentLogger, systemClock, systemTimers } from '@askee/core'
import { decorate } from '@askee/core/testing'
import { createPortableExecutor, type Executor, sealCheckpoint, stateOf } from '@askee/sandbox'
import { loadModule, WORKLOADS, type Workload } from '@askee/workloads'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import type { CampaignReport, CampaignSpec, Requester } from '../src/api.ts'
import { verifyFraud } from '../src/disputes/proof.ts'
import { PROTOCOLS } from '../src/protocol/names.ts'
import { Cluster, campaignOf } from './support/cluster.ts'

/** A small workload with several steps. */
const WORKLOAD = WORKLOADS.get('softmax-regression') as Workload
const [INPUT, OTHER] = WORKLOAD.plan('small').next().value as [Uint8Array, Uint8Array]
const RESOURCES = { ...WORKLOAD.resources, wallTime: 20_000 }

let executor: Executor
let spec: CampaignSpec
beforeAll(async () => {
  executor = createPortableExecutor(
    { clock: systemClock, timers: systemTimers, logger: silentLogger },
    { niceness: 0, spares: 2 },
  )
  await executor.start()
  const module = await loadModule(WORKLOAD.moduleName)
  const more = { module, inputs: [INPUT], resources: RESOURCES, deadline: 60_000 }
  spec = campaignOf(0, { ...more, assurance: 'adaptive' })
})
afterAll(() => executor.stop())

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

/** An executor that returns a forged result, and repeats it when asked for a trace. */
function forger(): Executor {
  return decorate(executor, {
    async execute(request) {
      const execution = await executor.execute(request)
      const outcome = execution.outcome.then((one) =>
        one.kind === 'completed'
          ? { ...one, result: { ...one.result, output: one.result.output.map((byte) => byte ^ 1) } }
          : one,
      )
      return decorate(execution, { outcome })
    },
  })
}

/** An executor that computes something cheaper instead of the task. */
function idler(): Executor {
  return decorate(executor, {
    execute: ({ resumeFrom, ...request }) =>
      executor.execute({
        ...request,
        input: OTHER,
        ...(resumeFrom && { resumeFrom: sealCheckpoint(request.module, OTHER, stateOf(resumeFrom)) }),
      }),
  })
}

async function begin(): Promise<{ requester: Requester; id: CampaignId }> {
  const checkExecutor = decorate(executor, { stop: async () => {} })
  const requester = await cluster.requester(':memory:', { checkExecutor, requestTimeout: 5000 })
  return { requester, id: await requester.submit(spec) }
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
    expect(await verifyFraud(proof, executor)).toMatchObject({ node: guilty.id, campaign: { id: report.id } })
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
        return verifyFraud(changed, executor).then(() => at, errorCode)
      }),
    )
    expect(refused.filter((code) => !/^(codec|signature|compute)\//.test(String(code)))).toEqual([])
  })

  it('CMP-12 runs the whole task if a node does not respond, and accuses only the liar', async () => {
    const guilty = await cluster.volunteer(undefined, {
      executor: forger(),
      wrapMesh: (mesh) =>
        decorate(mesh, {
          handle: (protocol, limits, handler) =>
            protocol === PROTOCOLS.trace ? () => {} : mesh.handle(protocol, limits, handler),
        }),
    })
    await cluster.volunteer(undefined, { executor })
    const { requester, id } = await begin()
    const report = await requester.wait(id)
    expect(report.tasks).toMatchObject([{ state: 'accepted', replicas: 2 }])
    expect(report.accused).toMatchObject([{ node: guilty.id, refereed: true }])
  })
})
