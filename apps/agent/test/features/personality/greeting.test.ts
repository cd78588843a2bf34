import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createMemoryMeshNetwork, overrideMethods, VirtualTime } from '@askee/core/testing'
import type { Closable } from '@askee/data-directory'
import { agentPaths } from '@askee/data-directory'
import { afterAll, expect, it } from 'vitest'
import { openPersonalityService } from '../../../../../packages/personality/src/node/service.ts'
import { DEFAULT_AGENT_INIT } from '../../../src/index.ts'
import { openAgentContext } from '../../../src/runtime/context.ts'
import { systemEnvironment } from '../../../src/runtime/environment.ts'
import { openStores } from '../../../src/runtime/stores.ts'

const MINUTE = 60_000

const folder = mkdtempSync(join(tmpdir(), 'askee-greeting-'))
const opened: Closable[] = []
afterAll(async () => {
  for (const part of opened.reverse()) await part.close()
  rmSync(folder, { recursive: true, force: true })
})

const time = new VirtualTime()
const network = createMemoryMeshNetwork({ clock: time, timers: time })

async function started(name: string) {
  const dataDirectory = join(folder, name)
  const init = { ...DEFAULT_AGENT_INIT, dataDirectory, logLevel: 'silent' as const }
  const environment = { ...systemEnvironment, clock: time, timers: time }
  const base = await openAgentContext(environment, init, agentPaths(dataDirectory), opened)
  const mesh = network.node(base.secrets.node.id, { topics: new Map() })
  await mesh.start()
  /** The number of greetings that this node has sent. */
  const greetings = { count: 0 }
  const counting = overrideMethods(mesh, {
    request(to, protocol, ...rest) {
      if (protocol === '/askee/personality/greet/1') greetings.count++
      return mesh.request(to, protocol, ...rest)
    },
  })
  const personality = await openPersonalityService(base, await openStores(base), counting)
  await personality.start()
  opened.push({ close: () => personality.stop() })
  return { node: mesh.self, personality, greetings }
}

it('PER-5 retries a failed greeting with exponential backoff until it succeeds', async () => {
  const [volunteer, requester] = [await started('volunteer'), await started('requester')]
  const known = () => volunteer.personality.partner(requester.node).personality
  // The requester does not know this worker yet.
  volunteer.personality.observe(requester.node, 'asked')
  await time.advance(MINUTE / 2)
  expect([known(), volunteer.greetings.count]).toEqual([null, 1])
  await time.advance(60 * MINUTE)
  volunteer.personality.observe(requester.node, 'settled')
  // After 1, 2, 4, 8 and 16 minutes.
  expect([known(), volunteer.greetings.count]).toEqual([null, 6])

  await requester.personality.exchange('on')
  await time.advance(5 * MINUTE)
  expect([known(), volunteer.greetings.count]).toEqual([requester.personality.view().id, 7])
  await time.advance(24 * 60 * MINUTE)
  volunteer.personality.observe(requester.node, 'asked')
  expect(volunteer.greetings.count).toBe(7)
})

it('PER-1 shows the personality of a project that publishes none, once the two have worked together', async () => {
  const [volunteer, project] = [await started('helper'), await started('project')]
  const show = () => time.run(volunteer.personality.of(project.node))
  await expect(show()).rejects.toThrow('is connected, but has shown no personality to this computer')
  project.personality.observe(volunteer.node, 'asked')
  volunteer.personality.observe(project.node, 'asked')
  await time.advance(MINUTE)
  expect(await show()).toMatchObject({ id: project.personality.view().id, node: project.node })
})
