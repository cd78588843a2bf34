import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type NodeId, silentLogger, systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { agentPaths, openSecrets } from '@askee/data-directory'
import { afterAll, expect, it } from 'vitest'
import { createPersonalityRecovery, type PersonalityRecoveryComponents } from '../../src/node/recovery.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-recovering-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

it('PER-6 retries a partner that did not answer during a recovery', async () => {
  const time = new VirtualTime()
  const partner = 'friend' as NodeId
  let isReady = false
  const recovering = createPersonalityRecovery({
    paths: agentPaths(folder),
    secrets: await openSecrets({ provider: 'software' }, agentPaths(folder), systemRandom),
    random: systemRandom,
    logger: silentLogger,
    clock: time,
    timers: time,
    mesh: { peers: () => [partner], onPeer: () => () => {} },
    greeting: {
      async greet() {
        if (!isReady) throw new Error('it is starting')
        return {
          known: { partner, since: 0, interactions: 20, isProven: true, birth: null },
          behavior: null,
        }
      },
    },
    onBirth: async () => {},
  } as unknown as PersonalityRecoveryComponents)
  await recovering.start()
  recovering.begin()
  await time.advance(1000)
  expect(recovering.view()).toMatchObject({ outcome: 'new' })
  isReady = true
  await time.advance(120_000)
  expect(recovering.view()).toMatchObject({ outcome: 'restored', observations: 20 })
  await recovering.stop()
})
