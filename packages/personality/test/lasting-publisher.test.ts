import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type NodeId, silentLogger, systemRandom } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import type { NodeContext } from '@askee/data-directory'
import { DEFAULT_RULES, type Rules } from '@askee/idle/governor/rules'
import { expect, it, onTestFinished } from 'vitest'
import { createLastingHolder } from '../src/fragments/index.ts'
import { EMPTY_BACKUP } from '../src/lasting/backup.ts'
import { createLastingPublisher } from '../src/lasting/publisher.ts'

const THIEFS_RULES: Rules = { ...DEFAULT_RULES, here: 100 }

/** The owner has published at one holder, and then a thief with the same seed. */
async function createTheft(thiefConsentedAt: number) {
  const time = new VirtualTime()
  const ports = { clock: time, timers: time, random: systemRandom, logger: silentLogger }
  const network = createMemoryMeshNetwork(ports)
  const startNode = async (name: string) => {
    const mesh = network.node(name as NodeId, { topics: new Map() })
    await mesh.start()
    return mesh
  }
  const file = { read: () => undefined, write() {} }
  await createLastingHolder({
    ...ports,
    mesh: await startNode('holder'),
    file,
    permission: () => 'granted',
  }).start()
  const seed = systemRandom.bytes(32)
  const publishFrom = async (node: string, consentedAt: number, rules: Rules) => {
    const remembered = mkdtempSync(join(tmpdir(), 'askee-lasting-'))
    onTestFinished(() => rmSync(remembered, { recursive: true, force: true }))
    const generations = { stateDigest() {}, recordStateDigest() {} }
    const context = { ...ports, paths: { remembered }, secrets: { sealing: { key: seed, generations } } }
    const publisher = createLastingPublisher({
      ...(context as unknown as NodeContext),
      mesh: await startNode(node),
      seed: () => seed,
      header: () => ({ node, consentedAt, life: { birth: null, place: null } }),
      local: () => ({
        ...EMPTY_BACKUP,
        projects: [],
        removals: () => [],
        rules,
        isDefault: rules === DEFAULT_RULES,
      }),
      preferredHolders: () => [],
    })
    publisher.enable()
    await publisher.publish()
    await time.advance(1000)
    return publisher
  }
  const owner = await publishFrom('owner', 1, DEFAULT_RULES)
  await publishFrom('thief', thiefConsentedAt, THIEFS_RULES)
  await owner.publish()
  return owner
}

it('PER-8 a replaced code leaves behind what a thief has published', async () => {
  const owner = await createTheft(1)
  expect(owner.backup().rules).toEqual(THIEFS_RULES)
  owner.restart()
  expect(owner.backup().rules).toEqual(DEFAULT_RULES)
})

it('PER-8 a computer remembers the holders after a thief has superseded it', async () => {
  const owner = await createTheft(2)
  expect(owner.view()).toMatchObject({ isSuperseded: true, holders: [] })
  expect(owner.knownHolders()).toEqual(['holder'])
  owner.restart()
  expect(owner.knownHolders()).toEqual([])
})
