import { createSentinel } from '@askee/behavior/monitor'
import { silentLogger } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { openDatabase, TRUST_MIGRATIONS } from '@askee/store'
import { createTrustStore } from '@askee/trust'
import fastify from 'fastify'
import { expect, it } from 'vitest'
import { createMarkerTestNode, openMarkerTestSession } from '../../../../../packages/behavior/test/pair.ts'
import { createBehaviorHandlers } from '../../../src/features/behavior/routes.ts'
import { registerRoutes } from '../../../src/http/register-routes.ts'

it('TRU-2 MON-3 lets a suspected partner work again once the user marks the alarm as false', async () => {
  const time = new VirtualTime()
  const [alice, bob] = [await createMarkerTestNode('alice', time), await createMarkerTestNode('bob', time)]
  const database = openDatabase(':memory:', TRUST_MIGRATIONS)
  const trust = createTrustStore({ database, clock: time, timers: time, logger: silentLogger })
  bob.markers.onAlarm((peer) => trust.suspect(peer))
  trust.observe(alice.id, 'right')
  for (let i = 0; i < 5; i++) openMarkerTestSession(alice, bob, time).ask()
  await time.advance(25 * 3_600_000)
  const other = await createMarkerTestNode('alice', time, undefined, { seed: 9 })
  for (let i = 0; i < 10; i++) openMarkerTestSession(other, bob, time).ask()
  expect(trust.mayWork(alice.id)).toBe(false)

  const memory = { read: () => undefined, write() {} }
  const sentinel = createSentinel({
    clock: time,
    timers: time,
    logger: silentLogger,
    settings: memory,
    memory,
    onDemotion() {},
  })
  const server = fastify()
  registerRoutes(
    server,
    createBehaviorHandlers({
      markers: bob.markers,
      sentinel,
      trust,
      suspectedProjects: { consentsOf: () => [], resume() {} },
      audit: { watch: { health: { assertGood() {} } } },
      namesOf: () => new Map(),
    }),
  )
  const { statusCode } = await server.inject({ method: 'POST', url: '/v1/behavior/ali/accept' })
  expect([statusCode, trust.mayWork(alice.id)]).toEqual([200, true])
  await server.close()
  await trust.stop()
  database.close()
})
