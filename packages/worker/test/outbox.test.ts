import { AskeeError, type CampaignId, digestOf, encode, type LeaseId, type Mesh, utf8 } from '@askee/core'
import { seededRandom, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { beforeEach, describe, expect, it } from 'vitest'
import { Outbox } from '../src/protocol/outbox.ts'

const HASH = digestOf(utf8('hash'))
const identity = createIdentity(seededRandom(7))
const lease = (n: number): LeaseId => `${n}`.padStart(32, '0') as LeaseId

let time: VirtualTime
let tries: number[]
let dropped: LeaseId[]
let up: boolean
let hasMore: boolean
let outbox: Outbox
beforeEach(() => {
  hasMore = false
  time = new VirtualTime()
  tries = []
  dropped = []
  up = false
  const request: Mesh['request'] = async () => {
    tries.push(time.monotonic())
    if (!up) throw new AskeeError('mesh/unreachable', 'nobody is there')
    return encode({ drop: [] })
  }
  const context = {
    mesh: { request },
    identity,
    clock: time,
    timers: time,
    init: { commitPeriod: 1, retryDelay: 1000, requestTimeout: 1000 },
    bandwidth: { take: async () => undefined },
    leases: { hasUncommitted: () => hasMore, drop: (_from: unknown, ids: LeaseId[]) => dropped.push(...ids) },
    exchange: { reportLate: async () => {} },
    stopping: () => new AbortController().signal,
  }
  const campaign = digestOf(utf8('c')) as string as CampaignId
  outbox = new Outbox(context as never, { requester: identity.id, campaign, consent: 'c' })
})

function commit(n: number, span: number): void {
  const until = time.now() + span
  outbox.push({ type: 'commitment', lease: lease(n), input: HASH, hash: HASH, deadline: until, until })
}

describe('the outbox of a worker', () => {
  it('NET-5 retries an unreachable requester with backoff until the lease ends', async () => {
    commit(1, 600_000)
    await time.advance(500_000)
    expect(tries.length).toBeLessThan(25)
    expect(tries.length).toBeGreaterThan(5)
    expect(outbox.idle).toBe(false)
    await time.advance(200_000)
    expect(outbox.idle).toBe(true)
    expect(dropped).toEqual([lease(1)])
    const before = tries.length
    await time.advance(1_000_000)
    expect(tries).toHaveLength(before)
  })

  it('NET-7 retries at once when its requester has reconnected', async () => {
    commit(1, 600_000)
    await time.advance(100_000)
    up = true
    outbox.hurry()
    await time.advance(10)
    expect(outbox.idle).toBe(true)
  })

  it('CMP-10 batches notices while more tasks are running, and sends at once otherwise', async () => {
    up = true
    hasMore = true
    for (let n = 1; n <= 20; n++) {
      commit(n, 600_000)
      await time.advance(5)
    }
    await time.advance(50)
    expect(tries).toHaveLength(2)
    hasMore = false
    commit(21, 600_000)
    await time.advance(1)
    expect(tries).toHaveLength(3)
  })

  it('CMP-4 does not resend a cancelled commitment', async () => {
    commit(1, 600_000)
    await time.advance(1500)
    outbox.cancel(lease(1))
    const before = tries.length
    await time.advance(100_000)
    expect(tries).toHaveLength(before)
    expect(outbox.idle).toBe(true)
  })

  it('CMP-4 delivers queued notices once the requester is reachable again', async () => {
    commit(1, 600_000)
    outbox.push({
      type: 'failure',
      lease: lease(2),
      code: 'fault/engine',
      until: time.now() + 600_000,
    })
    outbox.cancel(lease(2))
    await time.advance(3000)
    up = true
    await time.advance(40_000)
    expect(outbox.idle).toBe(true)
    expect(dropped).toEqual([])
  })
})
