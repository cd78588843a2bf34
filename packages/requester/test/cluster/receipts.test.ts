import { revealResponseSchema } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { decode, digestOf, encode, type Mesh } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { z } from 'zod'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { honestTask } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

const DOMAIN = 'askee/receipts/1'
const anything = z.record(z.string(), z.unknown())

/** Wraps a mesh so that revealed receipts name a different consent than the assignment did. */
function citing(consent: string, identity: () => Identity): (mesh: Mesh) => Mesh {
  return (mesh) =>
    overrideMethods(mesh, {
      handle: (protocol, limits, handler) =>
        mesh.handle(protocol, limits, async (request) => {
          const body = await handler(request)
          if (protocol !== COMPUTE_PROTOCOL_IDS.reveal) return body
          const answer = decode(body, revealResponseSchema, 1e6)
          if (answer.document === null) return body
          const { value } = verifyDocument(answer.document, DOMAIN, anything, { maxBytes: 1e6 })
          return encode({ ...answer, document: signDocument(identity(), DOMAIN, { ...value, consent }) })
        }),
    })
}

it('CON-1 CMP-6 the requester rejects a receipt that names a different consent than the assignment did', async () => {
  const requester = await cluster.requester()
  await cluster.volunteers(3)
  let identity: Identity | undefined
  const wrapMesh = citing(digestOf(new Uint8Array()).slice(0, 32), () => identity as Identity)
  const cheat = await cluster.volunteer(honestTask, { wrapMesh })
  identity = cheat.identity
  const lost: string[] = []
  requester.onEvent((event) => {
    if (event.type === 'lease-lost' && event.node === cheat.id) lost.push(event.reason)
  })
  const report = await requester.wait(await requester.submit(createCampaignSpec(6)))
  expect(report.tasks.every(({ state }) => state === 'accepted')).toBe(true)
  expect(lost).toContain('withheld')
  expect(report.credit.has(cheat.id)).toBe(false)
})
