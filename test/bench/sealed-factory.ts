import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Mesh, silentLogger, systemClock, systemRandom, systemTimers } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { createKeyTopicRules, openKeyStore, openSoftwareDeviceKey } from '@askee/keys'
import { createNodeKeyService } from '../../apps/agent/src/features/keys/service.ts'
import type { MeshFactory } from '../../packages/requester/bench/coordination.ts'

/**
 * Gives each node that `factory` creates its own keys, so that requester and worker use encrypted sessions, as real agents do.
 */
export function withEncryptedSessions(factory: MeshFactory): MeshFactory {
  return {
    async create(identity, topics, blocks) {
      const mesh = await factory.create(
        identity,
        new Map([...topics, ...createKeyTopicRules(systemClock)]),
        blocks,
      )
      const directory = await mkdtemp(join(tmpdir(), 'askee-bench-keys-'))
      const deviceKey = await openSoftwareDeviceKey({ path: join(directory, 'device'), random: systemRandom })
      const store = await openKeyStore({
        directory: join(directory, 'keys'),
        deviceKey,
        random: systemRandom,
      })
      const keys = createNodeKeyService({
        identity,
        owner: identity.id,
        store,
        mesh,
        audit: { append: async () => ({ index: 0, leaf: '' }) },
        sealLog: () => {},
        clock: systemClock,
        timers: systemTimers,
        random: systemRandom,
        logger: silentLogger,
        isKnown: () => false,
        isAdmitted: () => false,
      })
      await keys.start()
      const sealed: Mesh = keys.conversations.mesh
      return overrideMethods(sealed, {
        stop: async () => {
          await keys.stop()
          await mesh.stop()
          await rm(directory, { recursive: true })
        },
      })
    },
  }
}
