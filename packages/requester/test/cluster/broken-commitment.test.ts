import { verifyBrokenCommitment } from '@askee/compute-protocol/broken-commitment'
import {
  MAX_COMMITMENTS_PER_DOCUMENT,
  signCommitment,
  signReceipts,
  verifyCommitment,
  verifyReceipts,
} from '@askee/compute-protocol/documents'
import { commitmentMessageSchema, revealResponseSchema } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, MAX_MESSAGE_BYTES } from '@askee/compute-protocol/names'
import { decode, digestOf, encode, type Fuel, type LeaseId, type Mesh } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { encodeProof, MAX_PROOF_BYTES } from '../../../trust/src/proofs/proof.ts'
import type { Accusation } from '../../src/api.ts'
import { Cluster, createCampaignSpec, expectFinished, type Volunteer } from './support/cluster.ts'
import { EMPTY_MODULE } from './support/function-executor.ts'
import { signTestManifest } from './support/manifest.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

/** A volunteer that commits to one result and reveals another. */
async function startCommitmentBreaker(): Promise<Volunteer> {
  const handle =
    (mesh: Mesh): Mesh['handle'] =>
    (protocol, limits, handler) =>
      mesh.handle(protocol, limits, async (request) => {
        const answer = await handler(request)
        if (protocol !== COMPUTE_PROTOCOL_IDS.reveal) return answer
        const response = decode(answer, revealResponseSchema, MAX_MESSAGE_BYTES)
        if (response.document === null) return answer
        const { value } = verifyReceipts(response.document, volunteer.id)
        const receipts = value.receipts.map((one) => ({ ...one, fuel: (one.fuel + 1n) as typeof one.fuel }))
        return encode({ ...response, document: signReceipts(volunteer.identity, { ...value, receipts }) })
      })
  const volunteer = await cluster.volunteer(undefined, {
    wrapMesh: (mesh) => overrideMethods(mesh, { handle: handle(mesh) }),
  })
  return volunteer
}

describe('a proof of a broken commitment', () => {
  it('TRU-2 is valid only with the matching signed commitment and receipts', async () => {
    const requester = await cluster.requester()
    const liar = await startCommitmentBreaker()
    await cluster.volunteers(3)
    const accused: Accusation[] = []
    requester.onEvent((event) => {
      if (event.type === 'accused') accused.push(event.accusation)
    })
    const campaign = await requester.submit(createCampaignSpec(10))
    await expectFinished(requester, campaign)
    const [accusation] = accused as [Accusation]
    expect(accusation).toMatchObject({ node: liar.id, offence: 'broken-commitment' })
    const [commitment, receipts] = accusation.evidence as [Uint8Array, Uint8Array]
    const { deadline } = verifyCommitment(commitment, liar.id).value as { deadline?: number }
    expect(verifyBrokenCommitment([commitment, receipts])).toEqual({ node: liar.id, at: deadline })

    const { value } = verifyCommitment(commitment, liar.id)
    const plain = value.commitments.map(({ lease, hash }) => ({ lease, hash }))
    const older = signCommitment(liar.identity, { v: 1, campaign, commitments: plain })
    const elsewhere = signCommitment(liar.identity, { ...value, campaign: digestOf(receipts) as never })
    const forged = commitment.with(-1, (commitment.at(-1) as number) ^ 1)
    for (const documents of [
      [older, receipts],
      [elsewhere, receipts],
      [forged, receipts],
      [receipts, commitment],
      [receipts],
    ]) {
      expect(() => verifyBrokenCommitment(documents)).toThrow(
        expect.objectContaining({ code: expect.stringMatching(/^(compute\/no-proof|signature\/|codec\/)/) }),
      )
    }
  })

  it('NET-3 fits into one gossip message, even for the largest batch of commitments', () => {
    const { identity } = { identity: cluster.requesterIdentity }
    const campaign = 'f'.repeat(64) as never
    const digest = digestOf(EMPTY_MODULE)
    const leases = Array.from(
      { length: MAX_COMMITMENTS_PER_DOCUMENT },
      (_, i) => `${i}`.padStart(32, 'f') as LeaseId,
    )
    const commitments = leases.map((lease) => ({ lease, input: digest, hash: digest }))
    const largest = {
      input: digest,
      output: digest,
      trap: 'memory-out-of-bounds',
      fuel: 2n ** 63n - 1n,
    } as const
    const receipts = leases.map((lease) => ({
      ...{ ...largest, fuel: largest.fuel as Fuel },
      ...{ task: 99_999, lease, nonce: new Uint8Array(32) },
    }))
    const documents = [
      signCommitment(identity, { v: 2, campaign, deadline: cluster.time.now(), commitments }),
      signReceipts(identity, {
        ...{ v: 1, campaign, node: identity.id, consent: 'f'.repeat(32), module: digest },
        receipts,
      }),
    ]
    expect(verifyBrokenCommitment(documents).node).toBe(identity.id)
    expect(encodeProof('broken-commitment', documents).byteLength).toBeLessThanOrEqual(MAX_PROOF_BYTES)
  })

  const entry = (task: number, bytes: Uint8Array) => ({
    lease: 'ab'.repeat(16),
    task,
    input: digestOf(bytes),
    bytes,
    expiresIn: 60_000,
  })
  const first = entry(0, Uint8Array.of(1))

  it.each([
    ['for another task', [entry(1, first.bytes)]],
    ['twice, with two inputs', [entry(2, first.bytes), entry(1, Uint8Array.of(2))]],
  ])('TRU-3 cannot be made against an honest node by assigning a lease again %s', async (_, again) => {
    const { id, consent, worker } = await cluster.volunteer()
    const mesh = await cluster.node(cluster.requesterIdentity)
    await mesh.putBlock(EMPTY_MODULE)
    const promised: string[] = []
    mesh.handle(
      COMPUTE_PROTOCOL_IDS.commit,
      { maxRequestBytes: 1e6, maxResponseBytes: 1e6, ratePerSecond: 100, burst: 100, concurrency: 4 },
      async ({ body }) => {
        const { document } = decode(body, commitmentMessageSchema, MAX_MESSAGE_BYTES)
        if (document !== null)
          promised.push(...verifyCommitment(document, id).value.commitments.map(({ hash }) => hash))
        // The worker forgets the lease.
        return encode({ drop: ['ab'.repeat(16) as LeaseId] })
      },
    )
    const { bytes: manifest } = signTestManifest(cluster.requesterIdentity, cluster.random)
    for (const [round, leases] of [[first], again].entries()) {
      await mesh.request(id, COMPUTE_PROTOCOL_IDS.assign, encode({ v: 1, manifest, consent, leases }))
      await cluster.eventually(() => promised.length).toBe(round + 1)
      await cluster.eventually(() => worker.status().leases).toEqual([])
    }
    expect(promised[1]).toBe(promised[0])
  })
})
