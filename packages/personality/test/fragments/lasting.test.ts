import { type NodeId, silentLogger, systemRandom } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import { describe, expect, it } from 'vitest'
import {
  createLastingHolder,
  type HoldingPermission,
  LastingFragmentClient,
  type LastingHolderComponents,
  MAX_HELD_LASTING_BYTES,
  signLastingFragment,
} from '../../src/fragments/index.ts'
import { FETCH_LIMITS } from '../../src/fragments/lasting/protocol.ts'

const { signal } = new AbortController()

async function createNetwork() {
  const time = new VirtualTime()
  const network = createMemoryMeshNetwork({ clock: time, timers: time })
  const state = { skew: 0, permission: 'granted' as HoldingPermission, isDiskFull: false }
  const clock = { now: () => time.now() + state.skew, monotonic: () => time.monotonic() }
  const startNode = async () => {
    const mesh = network.node(createIdentity(systemRandom).id, { topics: new Map() })
    await mesh.start()
    return mesh
  }
  const addHolder = async () => {
    const mesh = await startNode()
    let stored: ReturnType<LastingHolderComponents['file']['read']>
    const file: LastingHolderComponents['file'] = {
      read: () => stored,
      write(all) {
        if (state.isDiskFull) throw new Error('the disk is full')
        stored = all
      },
    }
    const create = () =>
      createLastingHolder({
        mesh,
        file,
        permission: () => state.permission,
        clock,
        timers: time,
        logger: silentLogger,
      })
    let holder = create()
    await holder.start()
    return {
      id: mesh.self,
      holds: () => holder.holds(),
      leave: () => holder.stop().then(() => mesh.stop()),
      async restart() {
        await holder.stop()
        holder = create()
        await holder.start()
      },
    }
  }
  const addClient = async () => new LastingFragmentClient(await startNode(), clock, time)
  const [client, owner, holder] = [await addClient(), createIdentity(systemRandom), await addHolder()]
  const start = time.now()
  const place = async (version: number, to = holder.id, sealed: Uint8Array | null = Uint8Array.of(1)) =>
    (await client.place(signLastingFragment(owner, start + version, sealed), [to], signal)).holders.length
  const find = async (...nodes: NodeId[]) =>
    (await client.fetch(owner.id, nodes, signal)).map(({ at }) => at - start)
  return { time, state, holder, addHolder, addClient, place, find }
}

describe('a lasting fragment', () => {
  it('PER-8 outlives ten generations of holders for 30 days, and is erased after its lifetime', async () => {
    const { time, state, holder: first, addHolder, place, find } = await createNetwork()
    await place(0)
    let holder = first
    for (let i = 0; i < 10; i++) {
      const next = await addHolder()
      state.skew += 3 * DAY
      await time.advance(7 * HOUR)
      await holder.leave()
      await next.restart()
      holder = next
    }
    expect(await find(holder.id)).toEqual([0])
    state.skew += 3 * DAY
    expect(await find(holder.id)).toEqual([])
    await time.advance(49 * HOUR)
    expect(holder.holds().bytes).toBe(0)
  })

  it.each([1, -1])('PER-8 survives a day with a clock that is wrong by %i decade', async (sign) => {
    const { time, state, holder, place, find } = await createNetwork()
    await place(0)
    Object.assign(state, { skew: sign * 3650 * DAY, permission: 'lapsed' })
    await holder.restart()
    await time.advance(DAY)
    state.skew = 0
    expect(await find(holder.id)).toEqual([0])
  })

  it('PER-8 is not blocked by a version from years ahead', async () => {
    const { state, place } = await createNetwork()
    expect(await place(999 * DAY)).toBe(0)
    state.skew = 999 * DAY
    expect(await place(999 * DAY)).toBe(1)
    state.skew = 0
    expect(await place(0)).toBe(1)
  })

  it.each([
    ['version', Uint8Array.of(2)],
    ['withdrawal', null],
  ])('PER-8 that is replayed yields to a newer %s', async (_, sealed) => {
    const { time, holder, addHolder, place, find } = await createNetwork()
    const misled = await addHolder()
    expect([await place(2, holder.id, sealed), await place(1), await place(1, misled.id)]).toEqual([1, 0, 1])
    expect(await find(misled.id, holder.id)).toEqual([2, 1])
    await misled.restart()
    await time.advance(HOUR)
    expect(await find(misled.id)).toEqual([2])
  })

  it('PER-8 is found by a node that has used up the holder’s rate limit', async () => {
    const { time, holder, place, find } = await createNetwork()
    await place(0)
    for (let i = 0; i < FETCH_LIMITS.burst; i++) await find(holder.id)
    const found = find(holder.id)
    await time.advance(MINUTE)
    expect(await found).toEqual([0])
  })

  it('PER-8 is acknowledged only once it is on disk', async () => {
    const { state, holder, place } = await createNetwork()
    state.isDiskFull = true
    expect([await place(0), holder.holds().count]).toEqual([0, 0])
  })

  it('PER-8 is not evicted by a flood, which stays within the quota', async () => {
    const { time, holder, addClient, place, find } = await createNetwork()
    await place(0)
    const counts: number[] = []
    for (let sender = 0; sender < 3; sender++) {
      const client = await addClient()
      for (let i = 0; i < 18; i++)
        await client.place(
          signLastingFragment(createIdentity(systemRandom), time.now(), new Uint8Array(30_000)),
          [holder.id],
          signal,
        )
      counts.push(holder.holds().count)
    }
    expect(counts).toEqual([17, 33, 35])
    expect(holder.holds().bytes).toBeLessThanOrEqual(MAX_HELD_LASTING_BYTES)
    expect(await find(holder.id)).toEqual([0])
  })
})
