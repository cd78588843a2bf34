import { silentLogger, systemRandom } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { expect, it } from 'vitest'
import { createGenesis, type RelationshipStore } from '../../src/index.ts'
import { createOwnPersonality } from '../../src/node/own-personality.ts'

it('NET-7 a personality is announced only once its node has settled in the network', async () => {
  const time = new VirtualTime()
  const network = createMemoryMeshNetwork({ clock: time, timers: time })
  const id = createIdentity(systemRandom).id
  let isSettling = true
  const mesh = Object.assign(network.node(id, { topics: new Map() }), { isSettling: () => isSettling })
  await mesh.start()
  await network.node('other' as never, { topics: new Map() }).start()
  const ports = { clock: time, timers: time, random: systemRandom, logger: silentLogger }
  const self = createOwnPersonality(
    { ...ports, mesh, relationships: {} as RelationshipStore, isActive: () => true },
    createGenesis(systemRandom, time.now()),
  )
  const refresh = async () => {
    self.refresh()
    await time.advance(1000)
    return time.run(self.announcementOf(id))
  }
  expect(await refresh()).toBeUndefined()
  isSettling = false
  expect(await refresh()).toMatchObject({ node: id })
})
