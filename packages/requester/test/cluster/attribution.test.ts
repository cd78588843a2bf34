import { encode, type Mesh, type NodeId, silentLogger } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { CreditNames, type CreditNamesComponents } from '../../../projects/src/credit-names.ts'
import { CREDIT_PROTOCOL, createCreditNameReceiver } from '../../../projects/src/credit-protocol.ts'
import { Cluster, createCampaignSpec, expectFinished } from './support/cluster.ts'

type File = Parameters<CreditNamesComponents['stored']['write']>[0]

let cluster: Cluster
let project: NodeId
const running: CreditNames[] = []
beforeEach(() => {
  cluster = new Cluster({ timeout: 30 * DAY })
  project = cluster.requesterIdentity.id
})
afterEach(async () => {
  for (const names of running.splice(0)) await names.stop()
  await cluster.stop()
})

async function startProject() {
  const requester = await cluster.requester('journal')
  const receiver = createCreditNameReceiver(requester.mesh, (...choice) =>
    requester.attributions.setName(...choice),
  )
  await receiver.start()
  return requester
}

/** A volunteer's node. `start` starts its side again, with the given or the last state file. */
async function createVolunteer() {
  const mesh = await cluster.node(createIdentity(cluster.random))
  const world = { file: [] as File, requests: 0, dialed: [] as string[], isCutOff: false }
  const counted = overrideMethods<Mesh>(mesh, {
    isConnected: (peer) => !world.isCutOff && mesh.isConnected(peer),
    async dial(address) {
      world.dialed.push(address)
      return project
    },
    async request(...request) {
      world.requests++
      if (world.isCutOff) throw new Error('unreachable')
      return mesh.request(...request)
    },
  })
  const start = async (file = world.file) => {
    await running.pop()?.stop()
    const stored = { read: () => file, write: (value: File) => void Object.assign(world, { file: value }) }
    const { time } = cluster
    const names = new CreditNames({ mesh: counted, clock: time, timers: time, logger: silentLogger, stored })
    running.push(names)
    await names.start()
    return names
  }
  return { id: mesh.self, mesh, world, start }
}

it('CMP-24 a record may show the id only of a volunteer whose terms say so, also after a restart', async () => {
  const requester = await startProject()
  const current = await cluster.volunteer()
  const released = await cluster.volunteer(undefined, {
    gate: (gate) =>
      overrideMethods(gate, {
        limitsOf(token) {
          const limits = gate.limitsOf(token)
          return limits && { ...limits, clauses: limits.clauses.filter((one) => one !== 'job-records') }
        },
      }),
  })
  await expectFinished(requester, await requester.submit(createCampaignSpec(2)))
  requester.attributions.setName(released.id, { name: 'Ada', sequence: 1 })
  await requester.stop()
  await requester.start()
  expect([current, released].map(({ id }) => requester.attributions.of(id))).toEqual([
    { name: null, mayShowId: true },
    { name: 'Ada', mayShowId: false },
  ])
})

describe('the name for a project’s thanks', () => {
  it('CMP-24 is sent once, as one line of visible text', async () => {
    const requester = await startProject()
    const { id, world, start } = await createVolunteer()
    const names = await start()
    const name = 'Ada [2JLovelace'
    expect(await names.set(project, ' Ada\n\u001b[2J\u202eLovelace ', [])).toEqual({
      name,
      isDelivered: true,
    })
    await expect(names.set(project, '\u200b ', [])).rejects.toMatchObject({ code: 'project/name' })
    await start()
    await cluster.time.sleep(2 * HOUR)
    expect([requester.attributions.of(id).name, world.requests]).toEqual([name, 1])
  })

  it('CMP-24 is checked by the project too, where an old choice cannot undo a withdrawal', async () => {
    const requester = await startProject()
    const { id, mesh } = await createVolunteer()
    const send = (name: string | null, sequence: number) =>
      mesh.request(project, CREDIT_PROTOCOL, encode({ name, sequence }))
    await expect(send('x'.repeat(101), 1)).rejects.toThrow()
    await send('A\u0007da', 1)
    expect(requester.attributions.of(id).name).toBe('Ada')
    requester.admission.change(id, { decision: 'blocked' })
    await send(null, 2)
    await send('Ada', 1)
    await send('Ada', 2)
    expect(requester.attributions.of(id).name).toBeNull()
  })

  it('CMP-24 is withdrawn from a project that was unreachable, at an address that the consent no longer has', async () => {
    const requester = await startProject()
    const { id, world, start } = await createVolunteer()
    const names = await start()
    await names.set(project, 'Ada', ['address'])
    world.isCutOff = true
    expect(await names.set(project, null, [])).toEqual({ name: null, isDelivered: false })
    await start()
    await cluster.time.sleep(3 * HOUR)
    expect([requester.attributions.of(id).name, world.dialed[0]]).toEqual(['Ada', 'address'])
    world.isCutOff = false
    await cluster.time.sleep(HOUR)
    expect(requester.attributions.of(id).name).toBeNull()
  })

  it('CMP-24 ends as the last of two changes that overlap', async () => {
    const requester = await startProject()
    const { id, start } = await createVolunteer()
    const names = await start()
    await Promise.all([names.set(project, 'Ada', []), names.set(project, null, [])])
    expect([requester.attributions.of(id).name, names.get(project).isDelivered]).toEqual([null, true])
  })

  it('CMP-24 is withdrawn if the volunteer’s data was rolled back to an undelivered choice', async () => {
    const requester = await startProject()
    const { id, world, start } = await createVolunteer()
    const names = await start()
    world.isCutOff = true
    await names.set(project, 'Old', [])
    const backup = world.file
    world.isCutOff = false
    await names.set(project, 'New', [])
    const restored = await start(backup)
    await cluster.time.sleep(MINUTE)
    expect(restored.get(project)).toEqual({ name: null, isDelivered: true })
    expect(requester.attributions.of(id).name).toBeNull()
  })

  it('CMP-24 is withdrawn from the computer that has replaced a lost one', async () => {
    const { admission, attributions } = await startProject()
    const [personality, lost, next] = [1, 2, 3].map(() => createIdentity(cluster.random).id) as [
      NodeId,
      NodeId,
      NodeId,
    ]
    attributions.setName(lost, { name: 'Ada', sequence: 5 })
    admission.identify({ personality, node: next, since: 2 }, { personality, node: lost, since: 1 })
    expect(attributions.of(lost).name).toBe('Ada')
    attributions.setName(next, { name: null, sequence: 1 })
    expect(attributions.of(lost).name).toBeNull()
  })
})
