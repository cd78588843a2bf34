import { systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { createIdentity, type ParanoidAlert, verifyAlert } from '@askee/keys'
import fastify from 'fastify'
import { expect, it } from 'vitest'
import { createKeyHandlers } from '../../../src/features/keys/routes.ts'
import { registerRoutes } from '../../../src/http/register-routes.ts'

it('MSG-2 numbers the alerts that switch paranoid mode in increasing order, even after the clock is set back', async () => {
  const taken: ParanoidAlert[] = []
  const conversations = {
    mode: () => 'normal' as const,
    nextAlert: () => 9_000 + taken.length,
    alert: async (bytes: Uint8Array) => void taken.push(verifyAlert(bytes).alert),
  }
  const server = fastify()
  const parts = {
    identity: createIdentity(systemRandom),
    secrets: { owner: createIdentity(systemRandom) },
    nodeKeys: { conversations },
    clock: new VirtualTime(5_000),
  }
  registerRoutes(server, createKeyHandlers(parts as never))
  for (const action of ['enter', 'leave']) {
    const payload = { action, reason: 'drill' }
    expect((await server.inject({ method: 'POST', url: '/v1/keys/paranoid', payload })).statusCode).toBe(200)
  }
  expect(taken.map(({ sequence, at }) => [sequence, at])).toEqual([
    [9_000, 5_000],
    [9_001, 5_000],
  ])
  await server.close()
})
