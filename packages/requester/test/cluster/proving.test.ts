import type { Prover } from '@askee/compute-protocol/proofs'
import { createFakeProver } from '@askee/compute-protocol/proofs/testing'
import { type Fuel, fromUtf8, utf8 } from '@askee/core'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { CampaignSpec, Requester } from '../../src/api.ts'
import { Cluster, createCampaignSpec, TEST_PERMISSIONS, type Volunteer } from './support/cluster.ts'
import { createFunctionExecutor, type TaskFunction } from './support/function-executor.ts'

const SMALLER = 1_000_000_007n
const NUMBER = SMALLER * 10_000_000_019n

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

/** Returns a task function that outputs `answer`. It uses a distinctive amount of fuel, which must not leak. */
const finds =
  (answer: string): TaskFunction =>
  () => ({ output: utf8(answer), trap: null, fuel: 10_007n as Fuel })

function proving(text = String(NUMBER), more: Partial<CampaignSpec> = {}): CampaignSpec {
  return createCampaignSpec(1, { inputs: [utf8(text)], prove: 'factors', f: 0, ...more })
}

/** Starts a volunteer whose consent allows enough resources for proofs. */
function volunteer(prover: Prover | undefined, task = finds(String(SMALLER))): Promise<Volunteer> {
  const resources = { ...TEST_PERMISSIONS.resources, ramMbMax: 1024 }
  return cluster.volunteer(task, {
    permissions: { ...TEST_PERMISSIONS, resources },
    ...(prover && { prover }),
  })
}

function requester(prover = createFakeProver()): Promise<Requester> {
  return cluster.requester(':memory:', { prover, checkExecutor: createFunctionExecutor(finds('')) })
}

describe('a requester that asks for zero-knowledge proofs', () => {
  it("CMP-7 accepts one node's proof without learning the factor or the fuel used", async () => {
    await volunteer(undefined)
    await volunteer(createFakeProver('o1js is not installed'))
    const able = await volunteer(createFakeProver())
    const asking = await requester()
    const { tasks, assurance, volunteers, credit } = await asking.wait(await asking.submit(proving()))
    expect(tasks).toMatchObject([{ state: 'accepted', checked: true, replicas: 1 }])
    expect([assurance, volunteers.ready, [...credit.keys()]]).toEqual(['checked', 1, [able.id]])
    const { result } = tasks[0]!
    const answer = JSON.parse(fromUtf8(result?.output ?? new Uint8Array()))
    expect(answer).toMatchObject({ number: String(NUMBER), node: able.id, task: 0 })
    expect(JSON.stringify(answer)).not.toContain(String(SMALLER))
    expect(result?.fuel).toBe(1_000_000n)
  })

  it("CMP-7 accuses a node that submits another node's proof", async () => {
    const open = createFakeProver()
    const victim = await volunteer(undefined)
    const thief = await volunteer({
      ...open,
      generateZKProof: (claim, ...more) => open.generateZKProof({ ...claim, node: victim.id }, ...more),
    })
    const asking = await requester()
    const id = await asking.submit(proving())
    await cluster.eventually(() => asking.list()[0]?.refused).toBe(1)
    const honest = await volunteer(open)
    const { tasks, accused, credit } = await asking.wait(id)
    expect(tasks).toMatchObject([{ state: 'accepted', replicas: 2 }])
    expect(accused.map(({ node }) => node)).toEqual([thief.id])
    expect([...credit.keys()]).toEqual([honest.id])
  })

  it('CMP-7 penalizes no node when the verifier fails locally', async () => {
    const open = createFakeProver()
    const { id } = await volunteer(open)
    let failures = 0
    const asking = await requester({
      ...open,
      async verifyZKProof(...claimed) {
        if (failures++ < 2) throw new Error('no memory')
        return open.verifyZKProof(...claimed)
      },
    })
    const { tasks, credit } = await asking.wait(await asking.submit(proving()))
    expect([tasks[0]?.state, tasks[0]?.replicas, [...credit.keys()]]).toEqual(['accepted', 1, [id]])
  })

  it('CMP-7 reports that no factor was found when the module returns only trivial factors', async () => {
    await volunteer(createFakeProver(), finds('1'))
    await volunteer(createFakeProver(), finds(String(NUMBER)))
    await volunteer(createFakeProver(), () => ({
      output: new Uint8Array(),
      trap: 'unreachable',
      fuel: 1n as Fuel,
    }))
    const asking = await requester()
    const { tasks, accused } = await asking.wait(await asking.submit(proving()))
    expect(tasks[0]?.reason).toContain(
      'the module found no factor greater than 1 and smaller than the number',
    )
    expect(accused).toEqual([])
  })

  it('CMP-7 refuses a campaign with an unprovable input, conflicting options or no local verifier', async () => {
    const asking = await requester()
    const other = createFakeProver('o1js is not installed for this agent. To install it: npm install')
    const refusals: readonly (readonly [CampaignSpec, string])[] = [
      [proving('2147483647'), 'input 0: 2147483647 is not a product of two numbers'],
      [proving('fifteen'), 'input 0: expected a whole number in decimal digits'],
      [proving(String(NUMBER), { check: Uint8Array.of(1) }), 'leave out check'],
      [proving(String(NUMBER), { assurance: 'adaptive' }), 'leave out assurance adaptive'],
    ]
    for (const [spec, why] of refusals) await expect(asking.submit(spec)).rejects.toThrow(why)
    expect(asking.list()).toEqual([])
    await cluster.stop()
    cluster = new Cluster()
    await expect((await requester(other)).submit(proving())).rejects.toThrow('To install it: npm install')
  })
})
