import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { createControlClient } from '@askee/client'
import { verifyReceipts } from '@askee/compute-protocol/documents'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { type CampaignId, decode, encode, type Fuel, systemRandom } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { openSecrets } from '@askee/data-directory'
import type { Libp2pMesh } from '@askee/network'
import type { Executor } from '@askee/sandbox'
import { createEmptyEvidence } from '@askee/trust'
import { afterAll, describe, expect, it } from 'vitest'
import { signReceipts } from '../../../../../packages/compute-protocol/src/documents.ts'
import { revealResponseSchema } from '../../../../../packages/compute-protocol/src/messages.ts'
import { createNullExecutor, EMPTY_MODULE } from '../../../../../packages/requester/bench/coordination.ts'
import { encodeProof } from '../../../../../packages/trust/src/proofs/proof.ts'
import { signReport, verifyReport } from '../../../../../packages/trust/src/reports/report.ts'
import {
  AgentMeshFixture,
  PORTABLE_AND_SILENT,
  TEST_CONSENT_PURPOSE,
} from '../../../../../test/fixtures/mesh.ts'
import {
  type Agent,
  agentPaths,
  DEFAULT_AGENT_INIT,
  type FaultInjectionWrappers,
} from '../../../src/index.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())

const secretsOf = (name: string) =>
  openSecrets(DEFAULT_AGENT_INIT.deviceKey, agentPaths(join(mesh.directory, name)), systemRandom)

/** Makes a worker cheat: the worker signs a commitment to one result, then signs and reveals a different result. */
function perjury(name: string): FaultInjectionWrappers {
  return {
    executor: createNullExecutor,
    workerMesh: (mesh) =>
      overrideMethods(mesh, {
        handle: (protocol, limits, handler) =>
          mesh.handle(protocol, limits, async (request) => {
            const answer = await handler(request)
            if (protocol !== COMPUTE_PROTOCOL_IDS.reveal) return answer
            const shown = decode(answer, revealResponseSchema, answer.byteLength)
            if (shown.document === null) return answer
            const { value } = verifyReceipts(shown.document, mesh.self)
            const receipts = value.receipts.map((one) => ({ ...one, fuel: (one.fuel + 1n) as Fuel }))
            const { node, deviceKey } = await secretsOf(name)
            deviceKey.close()
            return encode({ ...shown, document: signReceipts(node, { ...value, receipts }) })
          }),
      }),
  }
}

/** Returns a result without computing it. */
function lyingExecutor(): Executor {
  const honest = createNullExecutor()
  return {
    ...honest,
    execute: async (request) => ({
      ...(await honest.execute(request)),
      outcome: Promise.resolve({
        kind: 'completed',
        result: { output: Uint8Array.of(1), trap: null, fuel: 1n as Fuel },
      }),
    }),
  }
}

function submit({ requester }: Agent, tasks: number): Promise<CampaignId> {
  return requester.submit({
    purpose: TEST_CONSENT_PURPOSE,
    kind: 'scientific-compute',
    module: EMPTY_MODULE,
    inputs: Array.from({ length: tasks }, (_, i) => Uint8Array.of(i, tasks)),
    resources: { fuel: 100n as Fuel, memoryBytes: 65_536, outputBytes: 16, wallTime: 60_000 },
    f: 1,
    deadline: 600_000,
    minReputation: 0,
  })
}

describe("a requester's trust in its volunteers", () => {
  it('TRU-2 TRU-6 is withdrawn for all campaigns and at followers after a volunteer returns a wrong result, and a restart does not restore it', async () => {
    const first = await mesh.host('requester')
    const liar = await mesh.hostVolunteer('liar', first, { executor: lyingExecutor })
    const others = [liar]
    for (const name of ['anna', 'bert'])
      others.push(await mesh.hostVolunteer(name, first, { executor: createNullExecutor }))
    await first.requester.wait(await submit(first, 20))

    const client = createControlClient(first.socket)
    const nodes = await client.trust()
    expect(nodes.map(({ zone }) => zone).toSorted()).toEqual(['quarantined', 'trusted', 'trusted'])
    const { changes, seen, until } = await client.trustHistory(liar.node.slice(-8))
    expect(seen).toMatchObject({ right: 0 })
    expect(until).toBeGreaterThan(Date.now() + 6 * 24 * 3_600_000)
    // The referee's own result convicted it, not the votes of others.
    expect(changes.at(-1)).toMatchObject({ cause: 'wrong-result', purpose: TEST_CONSENT_PURPOSE, against: 0 })
    const honest = nodes.find(({ zone }) => zone === 'trusted')
    expect((await client.trustHistory(honest?.node ?? '')).asked).toMatchObject({ others: 2, failures: 0 })

    const follower = await mesh.host('follower', liar.mesh.addresses())
    await createControlClient(follower.socket).follow(first.node)
    await expect
      .poll(() => createControlClient(follower.socket).trust())
      .toMatchObject([{ node: liar.node, zone: 'quarantined', audits: { passed: 0 } }])
    await expect.poll(() => (follower.mesh as Libp2pMesh).scoreOf(liar.node)).toBeLessThan(0)

    await first.stop()
    const again = await mesh.host('requester')
    const asked = new Set<string>()
    again.requester.onEvent((event) => event.type === 'assigned' && asked.add(event.node))
    for (const agent of [...others, follower]) await agent.mesh.dial(again.mesh.addresses()[0] ?? '')
    const report = await again.requester.wait(await submit(again, 5))
    expect(report.tasks.every(({ state }) => state === 'accepted')).toBe(true)
    expect(asked.size).toBe(2)
    expect(asked.has(liar.node)).toBe(false)
  })

  it('TRU-2 TRU-3 is shared with other nodes through trust reports and proofs of misbehavior', async () => {
    const requester = await mesh.host('betrayed')
    const other = await mesh.host('other', requester.mesh.addresses())
    // Reports are published hourly to the peers connected by then, whereas a campaign is announced until a peer responds.
    const isReached = new Promise<void>((resolve) => {
      other.mesh.subscribe('/askee/topic/campaigns/1', () => resolve())
    })
    const early = await submit(requester, 1)
    await isReached
    await requester.requester.cancel(early, 'it was heard')
    // Only a job that is open to anyone publishes such a proof.
    await requester.client.setAdmission({ mode: 'anyone' })
    const perjurer = await mesh.hostVolunteer('perjurer', requester, perjury('perjurer'))
    const honest: Agent[] = []
    for (const name of ['carl', 'dora'])
      honest.push(await mesh.hostVolunteer(name, requester, { executor: createNullExecutor }))
    const reported = new Set<string>()
    other.mesh.subscribe('/askee/topic/reports/1', ({ body }) => {
      for (const node of verifyReport(body).nodes.keys()) reported.add(node)
    })
    await requester.requester.wait(await submit(requester, 5))
    // The terms that they accepted mention reporting.
    await expect.poll(() => honest.every(({ node }) => reported.has(node))).toBe(true)
    const later = await mesh.host('later', other.mesh.addresses())
    for (const { socket } of [requester, other, later]) {
      const zone = () =>
        createControlClient(socket)
          .trustHistory(perjurer.node)
          .then(({ zone }) => zone, String)
      await expect.poll(zone).toBe('isolated')
      expect((await createControlClient(socket).trustHistory(perjurer.node)).proven).toBe(true)
    }

    // A requester that publishes conflicting reports gets no more help either.
    const { node: identity, deviceKey } = await secretsOf('betrayed')
    deviceKey.close()
    const evidence = createEmptyEvidence(Date.now())
    const reports = [[], [{ node: later.node, evidence }]].map((seen) =>
      signReport(identity, evidence.at, seen),
    )
    await other.mesh.publish('/askee/topic/proofs/1', encodeProof('two-reports', reports))
    for (const { socket } of honest) {
      const client = createControlClient(socket)
      await expect
        .poll(() => client.trustHistory(requester.node).then(({ zone }) => zone, String))
        .toBe('isolated')
    }
    const offers = new Set<string>()
    requester.requester.onEvent((event) => event.type === 'offer' && offers.add(event.node))
    await submit(requester, 1)
    await setTimeout(1500)
    expect(offers.size).toBe(0)
  })
})
