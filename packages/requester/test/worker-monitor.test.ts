import type { LeaseId, NodeId } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { MINUTE } from '@askee/core/units'
import { expect, it } from 'vitest'
import type { Campaign } from '../src/campaigns/campaign.ts'
import type { CampaignRegistry } from '../src/campaigns/campaigns.ts'
import type { RequesterContext } from '../src/context.ts'
import { initialLivenessState, monitorLease, recordHeartbeat } from '../src/coordinator/liveness.ts'
import type { CoordinatorEvent } from '../src/coordinator/state/events.ts'
import { resolveRequesterInit } from '../src/init.ts'
import { PendingReconnections } from '../src/protocol/reconnections.ts'
import { WorkerMonitor } from '../src/volunteers/worker-monitor.ts'

const NODE = 'a' as NodeId
const LEASE = '1' as LeaseId

it('CMP-4 the time that events wait for a slow disk counts against no lease and no reveal', async () => {
  const time = new VirtualTime()
  const init = resolveRequesterInit({ journal: ':memory:' })
  const liveness = initialLivenessState(init.silence)
  const asked = { stage: 'asked', askedAt: time.now(), node: NODE }
  const pending: { event: CoordinatorEvent }[] = []
  const campaign = {
    state: { leases: new Map([['2', asked]]), config: { policy: init.policy } },
    liveness,
    pending,
    pacer: { shouldSweep: () => true },
    reconnecting: new PendingReconnections(),
  } as unknown as Campaign
  const loop = { post: (_: Campaign, event: CoordinatorEvent) => pending.push({ event }), touch() {} }
  const monitor = new WorkerMonitor(
    { clock: time, timers: time, init, loop, mesh: { peers: () => [] } } as unknown as RequesterContext,
    { running: () => [campaign], byUrgency: () => [] } as unknown as CampaignRegistry,
  )
  monitorLease(liveness, LEASE, NODE, time.monotonic(), time.monotonic() + MINUTE)
  time.every(1000, () => recordHeartbeat(liveness, NODE, [LEASE], time.monotonic()))
  const takeEvents = (): string[] => pending.splice(0).map(({ event }) => event.type)
  monitor.begin()

  await time.advance(2 * MINUTE)
  expect(takeEvents()).toEqual(Array(6).fill('sweep'))
  await time.advance(init.sweepPeriod)
  expect(takeEvents()).toEqual(['progressed', 'sweep'])
})
