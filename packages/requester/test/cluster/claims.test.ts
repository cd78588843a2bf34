import { signSoftwareClaims, verifySoftwareClaims } from '@askee/compute-protocol/claims'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { encode, type Mesh } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { createFunctionExecutor, honestTask, type TaskFunction } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

const contained = (task: TaskFunction = honestTask) => {
  const executor = createFunctionExecutor(task)
  return { ...executor, describe: () => ({ ...executor.describe(), tier: 'contained' as const }) }
}

describe('a campaign that requires signed software claims', () => {
  it('UPD-2 uses only nodes that claim native containment and a recent enough version', async () => {
    const requester = await cluster.requester(':memory:', { version: '1.10.0' })
    const fit = await cluster.volunteer(honestTask, { executor: contained(), init: { version: '1.10.1' } })
    await cluster.volunteer(honestTask, { init: { version: '1.10.1' } })
    await cluster.volunteer(honestTask, { executor: contained(), init: { version: '1.9.9' } })
    // This one does not answer the request for its claims.
    await cluster.volunteer(honestTask, {
      executor: contained(),
      wrapMesh: (mesh) =>
        overrideMethods(mesh, {
          handle: (name, limits, handler) =>
            name === COMPUTE_PROTOCOL_IDS.claims ? () => {} : mesh.handle(name, limits, handler),
        }),
    })
    const { tasks, credit } = await requester.wait(
      await requester.submit(createCampaignSpec(20, { f: 0, claims: true })),
    )
    expect(tasks.every(({ state }) => state === 'accepted')).toBe(true)
    expect([...credit.keys()]).toEqual([fit.id])
    const all = await requester.wait(await requester.submit(createCampaignSpec(40, { f: 1 })))
    expect(all.credit.size).toBeGreaterThan(1)
    // CON-1: a requester without a pending offer gets no claims.
    const question = encode({ v: 1, challenge: new Uint8Array(32) })
    await expect(
      requester.mesh.request(fit.id, COMPUTE_PROTOCOL_IDS.claims, question, { maxResponseBytes: 2048 }),
    ).rejects.toMatchObject({ details: { code: 'compute/not-offered' } })
  })

  it('UPD-2 CMP-10 counts the volunteers that it refused because their version of Askee is too old', async () => {
    const requester = await cluster.requester(':memory:', { version: '1.10.0' })
    for (const version of ['1.9.8', '1.9.9']) {
      await cluster.volunteer(honestTask, { executor: contained(), init: { version } })
    }
    const attested = await requester.submit(createCampaignSpec(1, { f: 0, claims: true }))
    const trusted = await requester.submit(createCampaignSpec(1, { f: 0, minReputation: 0.9 }))
    const volunteers = () => requester.list().map((campaign) => campaign.volunteers)
    await cluster.eventually(volunteers).toMatchObject([
      { ready: 0, unattested: 0, disreputable: 2 },
      { ready: 0, unattested: 2, disreputable: 0 },
    ])
    await requester.cancel(trusted, 'enough')
    await cluster.volunteer(honestTask, { executor: contained(), init: { version: '1.10.0' } })
    expect((await requester.wait(attested)).state).toBe('finished')
  })

  it("CMP-10 stays within its node limit when one node joins while another node's claims are being verified", async () => {
    const requester = await cluster.requester(':memory:', { maxNodes: 1 })
    const [secondAsked, firstWorks] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const answering = (wait: () => Promise<void>) => (mesh: Mesh) =>
      overrideMethods(mesh, {
        handle: (name, limits, handler) =>
          mesh.handle(name, limits, async (request) => {
            if (name === COMPUTE_PROTOCOL_IDS.claims) await wait()
            return handler(request)
          }),
      })
    const first = await cluster.volunteer(honestTask, {
      executor: contained((...task) => {
        firstWorks.resolve()
        return honestTask(...task)
      }),
      wrapMesh: answering(() => secondAsked.promise),
    })
    await cluster.volunteer(honestTask, {
      executor: contained(),
      wrapMesh: answering(() => {
        secondAsked.resolve()
        return firstWorks.promise
      }),
    })
    const { credit } = await requester.wait(
      await requester.submit(createCampaignSpec(200, { f: 0, claims: true })),
    )
    expect([...credit.keys()]).toEqual([first.id])
  })

  it('UPD-2 rejects claims that are replayed, signed by another node, or different from the offer', () => {
    const [node, other] = [createIdentity(cluster.random), createIdentity(cluster.random)]
    const challenge = new Uint8Array(32).fill(1)
    const validClaims = { version: '1.2.0', engine: 'v8', tier: 'contained', challenge } as const
    const expected = { challenge, version: '1.2', offered: { engine: 'v8', tier: 'contained' } } as const
    const verify = (claims: object, more: object = {}) =>
      verifySoftwareClaims(signSoftwareClaims(node, { ...validClaims, ...claims }), node.id, {
        ...expected,
        ...more,
      })
    expect(() => verify({})).not.toThrow()
    expect(() => verify({ challenge: new Uint8Array(32) })).toThrow('an old answer')
    expect(() => verify({ engine: 'wasmtime' })).toThrow('offered something else')
    expect(() => verify({ version: '1.1.9' })).toThrow('runs version 1.1.9')
    expect(() => verify({ version: '1.2; rm' })).toThrow()
    expect(() => verifySoftwareClaims(signSoftwareClaims(other, validClaims), node.id, expected)).toThrow(
      'expected a document of',
    )
  })
})
