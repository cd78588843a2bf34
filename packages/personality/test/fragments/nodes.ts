import { type Mesh, type NodeId, silentLogger, systemRandom } from '@askee/core'
import { createMemoryMeshNetwork, overrideMethods, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { z } from 'zod'
import {
  createFragmentHolder,
  createFragmentPublisher,
  type FragmentHolder,
  type FragmentPublisher,
  type FragmentPublisherComponents,
} from '../../src/fragments/index.ts'

export interface TestHolder {
  readonly mesh: Mesh
  readonly holder: FragmentHolder
  agrees: boolean
}

/** Schema of a fragment whose only field counts its publications. */
export const versionedFragmentSchema = z.strictObject({ version: z.number() })

/** Creates an in-memory network with `count` fragment holders and one owner identity, on a virtual clock. */
export async function createHolderNetwork(count: number) {
  const time = new VirtualTime()
  const network = createMemoryMeshNetwork({ clock: time, timers: time })
  const node = async (name: string): Promise<Mesh> => {
    const mesh = network.node(name as NodeId, { topics: new Map() })
    await mesh.start()
    return mesh
  }
  const owner = createIdentity(systemRandom)
  const secret = systemRandom.bytes(32)
  const all = new Map<NodeId, TestHolder>()
  const add = async (name: string): Promise<TestHolder> => {
    const mesh = await node(name)
    const one: TestHolder = {
      mesh,
      agrees: true,
      holder: createFragmentHolder({ mesh, clock: time, timers: time, mayKeep: () => one.agrees }),
    }
    await one.holder.start()
    all.set(mesh.self, one)
    return one
  }
  for (let i = 0; i < count; i += 1) await add(`holder-${i}`)
  /** Creates a fragment publisher on a new node. `known` is its initial routing table, by default all nodes. */
  const own = async (
    name: string,
    fields: FragmentPublisherComponents['fields'],
    known?: readonly NodeId[],
  ): Promise<FragmentPublisher> => {
    const all = await node(name)
    const mesh = known === undefined ? all : overrideMethods(all, { closestKnown: () => [...known] })
    const base = { clock: time, timers: time, random: systemRandom, logger: silentLogger }
    return createFragmentPublisher({ ...base, mesh, owner, secret, fields })
  }
  /** Names of the holders that currently store a fragment. */
  const holding = (): string[] =>
    [...all].flatMap(([name, { holder }]) => (holder.holds().count > 0 ? [name] : [])).sort()
  return { time, network, node, owner, all, add, own, holding }
}
