import { silentLogger, type Timestamp } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { DOMAIN_SOURCES, type DomainDiscoveryResult } from '../src/domains/findings.ts'
import { createDomainWatcher, type WatchedDomain } from '../src/domains/watch.ts'

const HOUR = 3_600_000
const DAY = 24 * HOUR

const inviting = (domain: string, manifest: string, confirmed = true): DomainDiscoveryResult => ({
  domain,
  problems: [],
  participants: [
    {
      node: 'node' as DomainDiscoveryResult['participants'][number]['node'],
      confirmed,
      sources: ['wellknown'],
      capabilities: ['requester'],
      announced: 0,
      peers: ['peer'],
      invitation: { link: 'link', manifest },
    },
  ],
})
const silent = (domain: string): DomainDiscoveryResult => ({ domain, participants: [], problems: [] })

/** Sets up a domain watch with persistent state, in which every domain lookup returns `answer`. */
function setUp() {
  const time = new VirtualTime()
  const asked: (readonly [domain: string, at: Timestamp])[] = []
  const offered: string[] = []
  let kept: WatchedDomain[] | undefined
  const begin = time.now()
  const here = {
    time,
    asked,
    offered,
    answer: (domain: string): DomainDiscoveryResult => inviting(domain, 'first'),
    open: async () => {
      const watch = createDomainWatcher({
        clock: time,
        timers: time,
        logger: silentLogger,
        random: { bytes: (length) => new Uint8Array(length), below: () => 0 },
        memory: {
          read: () => kept,
          write: (all) => {
            kept = all
          },
        },
        domains: {
          discover: async (domain) => {
            asked.push([domain, time.now() - begin])
            return here.answer(domain)
          },
        },
        offer: (manifest) => {
          const isNew = !offered.includes(manifest)
          offered.push(manifest)
          return isNew
        },
      })
      await watch.start()
      return watch
    },
  }
  return here
}

describe('domain watch', () => {
  it('DIS-3 keeps polling a domain for invitations once a day after a restart', async () => {
    const here = setUp()
    const first = await here.open()
    await first.watch('uni.example')
    await first.stop()
    await here.time.advance(HOUR)
    const second = await here.open()
    here.answer = (domain) => inviting(domain, 'second')
    await here.time.advance(DAY)
    here.answer = (domain) => inviting(domain, 'of somebody', false)
    await here.time.advance(DAY)
    expect(here.offered).toEqual(['first', 'second'])
    expect(here.asked.length).toBe(3)
    second.forget('uni.example')
    await here.time.advance(9 * DAY)
    expect([here.asked.length, second.list()]).toEqual([3, []])
  })

  it('DIS-3 polls at most one domain a minute, however many are due', async () => {
    const here = setUp()
    const watch = await here.open()
    for (const name of ['a', 'b', 'c']) await watch.watch(`${name}.example`)
    here.asked.length = 0
    await here.time.advance(DAY + 10 * 60_000)
    const times = here.asked.map(([, at]) => at)
    expect(here.asked.map(([domain]) => domain)).toEqual(['a.example', 'b.example', 'c.example'])
    expect(times.slice(1).every((at, i) => at - (times[i] ?? 0) >= 60_000)).toBe(true)
  })

  it('DIS-3 stops watching a domain after eight increasingly delayed polls that find nothing', async () => {
    const here = setUp()
    const watch = await here.open()
    await watch.watch('uni.example')
    here.asked.length = 0
    here.answer = silent
    await here.time.advance(60 * DAY)
    const times = here.asked.map(([, at]) => at)
    const waits = times.slice(1).map((at, i) => Math.round((at - (times[i] ?? 0)) / HOUR))
    expect([waits, watch.list()]).toEqual([[1, 2, 4, 8, 16, 32, 64], []])
  })

  it('DIS-3 still watches a domain after weeks without a network', async () => {
    const here = setUp()
    const watch = await here.open()
    await watch.watch('uni.example')
    const problems = DOMAIN_SOURCES.map(
      (source) => ({ source, code: 'domain/unreachable', text: '' }) as const,
    )
    here.answer = (domain) => ({ ...silent(domain), problems })
    await here.time.advance(20 * DAY)
    here.answer = (domain) => inviting(domain, 'second')
    await here.time.advance(2 * DAY)
    expect(here.offered).toContain('second')
  })

  it('DIS-3 does not poll a domain that opted out or never listed a node', async () => {
    const here = setUp()
    const watch = await here.open()
    await watch.watch('uni.example')
    here.answer = (domain) => ({
      ...silent(domain),
      problems: [{ source: 'dns', code: 'domain/opted-out', text: '' }],
    })
    await here.time.advance(9 * DAY)
    here.answer = silent
    await watch.watch('other.example')
    await here.time.advance(9 * DAY)
    expect(here.asked.map(([domain]) => domain)).toEqual(['uni.example', 'uni.example', 'other.example'])
  })
})
