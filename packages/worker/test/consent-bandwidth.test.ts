import type { NodeId } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import * as fc from 'fast-check'
import { beforeEach, describe, expect, it } from 'vitest'
import { ConsentBandwidthLimiter } from '../src/limits/consent-bandwidth.ts'
import { TokenBucket, type TransferPriority } from '../src/limits/token-bucket.ts'

const MIB = 1024 * 1024
/** The bandwidth limit under test, in bytes per second (8 Mbit/s). */
const RATE = 1_000_000
const BURST = 1.25 * MIB

let time: VirtualTime
let share: TokenBucket
beforeEach(() => {
  time = new VirtualTime(0)
  share = new TokenBucket({ clock: time, timers: time }, RATE)
})

describe('the bandwidth limit of a consent', () => {
  it('CON-2 is never exceeded by more than one burst, for any sequence of transfers', async () => {
    const transfer = fc.record({
      at: fc.nat(20_000),
      bytes: fc.integer({ min: 1, max: MIB }),
      priority: fc.constantFrom<TransferPriority>('message', 'block'),
    })
    await fc.assert(
      fc.property(fc.array(transfer, { minLength: 1, maxLength: 40 }), async (transfers) => {
        const clock = new VirtualTime(0)
        const bucket = new TokenBucket({ clock, timers: clock }, RATE)
        const sent: { at: number; bytes: number }[] = []
        const all = transfers.map(async ({ at, bytes, priority }) => {
          await clock.sleep(at)
          await bucket.take(bytes, priority)
          sent.push({ at: clock.monotonic(), bytes })
        })
        await clock.advance(200_000)
        await Promise.all(all)
        for (const [i, from] of sent.entries()) {
          let sum = 0
          for (const { at, bytes } of sent.slice(i)) {
            sum += bytes
            expect(sum).toBeLessThanOrEqual(BURST + ((at - from.at + 1) * RATE) / 1000)
          }
        }
      }),
      { numRuns: 30 },
    )
  })

  it('CON-2 serves waiting transfers in order at the full rate, messages before blocks', async () => {
    const sent: [string, number][] = []
    const take = (name: string, bytes: number, priority: TransferPriority): Promise<void> =>
      share.take(bytes, priority).then(() => void sent.push([name, time.monotonic()]))
    const all = [
      take('burst', BURST, 'block'),
      take('first', RATE, 'block'),
      take('second', RATE, 'block'),
      take('message', RATE / 10, 'message'),
    ]
    await time.advance(5000)
    await Promise.all(all)
    expect(sent).toEqual([
      ['burst', 0],
      ['message', 100],
      ['first', 1100],
      ['second', 2100],
    ])
  })

  it('CON-2 delays later transfers after an extra charge, and speeds them up after a refund', async () => {
    await share.take(BURST, 'block')
    share.charge(RATE)
    let sent = 0
    const one = share.take(RATE, 'message').then(() => {
      sent = time.monotonic()
    })
    await time.advance(1999)
    expect(sent).toBe(0)
    await time.advance(1)
    await one
    expect(sent).toBe(2000)
    share.refund(RATE)
    await share.take(RATE, 'message')
    expect(time.monotonic()).toBe(2000)
  })

  it('CON-2 does not charge an aborted transfer or delay the ones behind it', async () => {
    await share.take(BURST, 'block')
    const leave = new AbortController()
    const left = share.take(RATE, 'block', { signal: leave.signal })
    const late = share.take(RATE, 'block', { within: 500 })
    let sent = 0
    const stays = share.take(RATE / 2, 'block').then(() => {
      sent = time.monotonic()
    })
    left.catch(() => undefined)
    late.catch(() => undefined)
    await time.advance(100)
    leave.abort(new Error('gone'))
    await expect(left).rejects.toThrow('gone')
    await time.advance(400)
    await expect(late).rejects.toMatchObject({ code: 'mesh/rate-limited' })
    await time.advance(1)
    await stays
    expect(sent).toBe(500)
    await expect(share.take(1, 'block', { signal: leave.signal })).rejects.toThrow('gone')
  })

  it('CON-2 applies a lower rate as soon as the consent is renewed', async () => {
    await share.take(BURST, 'block')
    share.bytesPerSecond = RATE / 10
    let sent = 0
    void share.take(RATE / 10, 'message').then(() => {
      sent = time.monotonic()
    })
    await time.advance(1000)
    expect(sent).toBe(1000)
  })

  it('CON-2 is tracked separately for each consent, and is not reset by a renewal', async () => {
    const consents = {
      hasEnded: () => false,
      limitsOf: (token: string) => {
        const consent = token.slice(0, 1)
        return {
          consent,
          requester: 'boss' as NodeId,
          tokens: [`${consent}2`, `${consent}1`],
          storageBytes: 0,
          clauses: [],
          bytesPerSecond: consent === 'x' ? 0 : RATE,
        }
      },
    }
    const bandwidth = new ConsentBandwidthLimiter({ consents, clock: time, timers: time })
    await bandwidth.take('a1', MIB, 'block')
    await bandwidth.take('b1', MIB, 'block')
    expect(time.monotonic()).toBe(0)
    let sent = 0
    void bandwidth.take('a2', MIB, 'block').then(() => {
      sent = time.monotonic()
    })
    await time.advance(10_000)
    // Includes the transport overhead, minus the remaining burst.
    expect(sent).toBeGreaterThan(900)
    expect(sent).toBeLessThan(1100)
    // A peer cannot use up the bandwidth of another requester's consent.
    bandwidth.received('stranger' as NodeId, 'a1', 100 * MIB)
    await bandwidth.takeForResponse('stranger' as NodeId, 'a1', 100 * MIB, new AbortController().signal)
    await bandwidth.take('a1', 1, 'message')
    expect(bandwidth.isOpen('a1')).toBe(true)
    expect(bandwidth.isOpen('x1')).toBe(false)
  })

  it('CON-2 charges received bytes at once, even if the sender gives up or names another consent', async () => {
    const limits = (token: string) =>
      token === 'unknown'
        ? undefined
        : {
            consent: token,
            requester: 'boss' as NodeId,
            tokens: [token],
            storageBytes: 0,
            clauses: [],
            bytesPerSecond: RATE,
          }
    let over = ''
    const consents = { limitsOf: limits, hasEnded: (token: string) => token === over }
    const bandwidth = new ConsentBandwidthLimiter({ consents, clock: time, timers: time })
    for (const token of ['a', 'b']) await bandwidth.take(token, MIB, 'block')
    for (const token of ['a', 'unknown', undefined]) {
      bandwidth.received('boss' as NodeId, token, MIB)
      const gone = AbortSignal.abort(new Error('gone'))
      await expect(bandwidth.takeForResponse('boss' as NodeId, token, 10, gone)).rejects.toThrow('gone')
    }
    const wait = async (token: string): Promise<number> => {
      const from = time.monotonic()
      const took = bandwidth.take(token, 1, 'message').then(() => time.monotonic() - from)
      await time.advance(10_000)
      return took
    }
    const waits = await Promise.all([wait('a'), wait('b')])
    expect(waits[0]).toBeGreaterThan(3000)
    expect(waits[1]).toBe(0)
    // An ended consent is no longer charged.
    over = 'a'
    bandwidth.received('boss' as NodeId, 'unknown', 4 * MIB)
    expect(await wait('b')).toBeGreaterThan(3000)
  })

  it('CON-2 drops the token bucket of an ended consent only once the traffic charged to it is paid off', async () => {
    const ended = new Set<string>()
    const consents = {
      limitsOf: (consent: string) => ({
        consent,
        requester: 'boss' as NodeId,
        tokens: [consent],
        storageBytes: 0,
        clauses: [],
        bytesPerSecond: RATE,
      }),
      hasEnded: (token: string) => ended.has(token),
    }
    const bandwidth = new ConsentBandwidthLimiter({ consents, clock: time, timers: time })
    await bandwidth.take('a', MIB, 'block')
    await bandwidth.take('b', MIB, 'block')
    bandwidth.prune()
    ended.add('a')
    bandwidth.prune()
    // Dropping it earlier would allow a new burst at once.
    expect(bandwidth.size).toBe(2)
    await time.advance(100_000)
    bandwidth.prune()
    expect(bandwidth.size).toBe(1)
  })
})
