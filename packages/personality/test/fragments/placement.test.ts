import { type NodeId, silentLogger, systemRandom } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { fragmentDhtKey } from '../../src/fragments/document.ts'
import { createFragmentPublisher, type FragmentPublisherComponents } from '../../src/fragments/index.ts'
import { createHolderNetwork, type TestHolder, versionedFragmentSchema } from './nodes.ts'

async function createOwner(mesh: object = {}) {
  const network = await createHolderNetwork(12)
  const { time, owner } = network
  const plain = await network.node('owner')
  const byDistance = plain.closestKnown(fragmentDhtKey(owner.id, 'core'), 12)
  const projects: NodeId[] = []
  let version = 0
  const components: FragmentPublisherComponents = {
    ...{ clock: time, timers: time, random: systemRandom, logger: silentLogger },
    mesh: Object.assign(overrideMethods(plain, {}), mesh),
    owner,
    secret: systemRandom.bytes(32),
    fields: { core: () => ({ version: ++version }) },
    projects: () => projects,
  }
  const publisher = createFragmentPublisher(components)
  const holders = (): readonly NodeId[] => publisher.placements()[0]?.holders ?? []
  return { ...network, byDistance, projects, publisher, holders, publications: () => version }
}

describe('the core fragment', () => {
  it('PER-2 has one of its five copies at each project, also at one that is joined later', async () => {
    const { time, byDistance, projects, publisher, holders } = await createOwner()
    for (const project of byDistance.slice(-2)) {
      projects.push(project)
      await (projects.length === 1 ? publisher.start() : publisher.changed('core'))
      await time.advance(3000)
      expect(holders()).toEqual([...projects, ...byDistance.slice(0, 5 - projects.length)])
    }
  })

  it('PER-2 returns to a project that has restarted, and is not moved meanwhile', async () => {
    const { time, all, byDistance, projects, publisher, publications } = await createOwner()
    const project = all.get(byDistance.at(-1) as NodeId) as TestHolder
    projects.push(project.mesh.self)
    await publisher.start()
    await time.advance(3000)
    await project.mesh.stop()
    project.holder.clear()
    await time.advance(3000)
    expect(publications()).toBe(1)
    await project.mesh.start()
    await time.advance(3000)
    expect(project.holder.holds().count).toBe(1)
  })

  it('NET-7 is not sent again because an idle connection was closed', async () => {
    const { time, all, publisher, holders, publications } = await createOwner({ wasReleased: () => true })
    await publisher.start()
    await time.advance(3000)
    await all.get(holders()[0] as NodeId)?.mesh.stop()
    await time.advance(3000)
    expect(publications()).toBe(1)
  })

  it('PER-2 is stored at connected peers, and found there, if they are not in the DHT', async () => {
    const { time, publisher, holders } = await createOwner({
      closestKnown: () => [],
      closestPeers: async () => [],
    })
    await publisher.start()
    await time.advance(3000)
    expect(holders()).toHaveLength(5)
    const search = publisher.find('core', versionedFragmentSchema)
    await time.advance(3000)
    expect(await search).toEqual({ version: 1 })
  })
})
