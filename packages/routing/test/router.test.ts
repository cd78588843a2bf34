import type { LeaseId, NodeId } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { createRoutes, type Experience, learned, nextStrategy, type Strategy } from '../src/index.ts'

const ARMS = ['semantic', 'trust-first', 'least-loaded'] as const

/** How often each strategy is chosen in so many rounds, when it is worth this much on average. */
function play(
  worth: Readonly<Partial<Record<Strategy, number>>>,
  rounds: number,
  before: Experience = {},
): { chosen: Map<Strategy, number>; experience: Experience } {
  const random = seededRandom(rounds)
  const chosen = new Map<Strategy, number>()
  let experience = before
  for (let i = 0; i < rounds; i++) {
    const strategy = nextStrategy(experience, ARMS)
    chosen.set(strategy, (chosen.get(strategy) ?? 0) + 1)
    const noise = (random.bytes(1)[0]! / 255 - 0.5) / 5
    experience = learned(experience, strategy, (worth[strategy] ?? 0) + noise)
  }
  return { chosen, experience }
}

describe('the adaptive policy', () => {
  it('RTE-2 learns which strategy serves a kind of content best, and learns anew when the mesh changes', () => {
    const first = play({ semantic: 0.4, 'trust-first': 0.6, 'least-loaded': 0.4 }, 2000)
    expect(first.chosen.get('trust-first')).toBeGreaterThan(1400)
    const changed = { semantic: 0.4, 'trust-first': 0.2, 'least-loaded': 0.4 }
    const { experience } = play(changed, 3000, first.experience)
    expect(play(changed, 300, experience).chosen.get('trust-first') ?? 0).toBeLessThan(60)
  })
})

describe('routes', () => {
  const QUICK = 'quick' as NodeId
  const SLOW = 'slow' as NodeId
  const NEW = 'new' as NodeId

  it('RTE-1 prefers who answered quickly, for that kind of content and in later campaigns too', () => {
    const routes = createRoutes()
    const campaign = routes.open('ml-training')
    /** By all strategies that are tried meanwhile. */
    const worth = { 'ml-training': [0, 0, 0], 'data-processing': [0, 0, 0] }
    for (let i = 0; i < 200; i++) {
      campaign.next()
      for (const [content, sums] of Object.entries(worth)) {
        const route = routes.open(content).next()
        for (const [at, node] of [QUICK, NEW, SLOW].entries()) sums[at]! += route.worthOf(node, 0)
      }
      campaign.handedOut(`quick ${i}` as LeaseId, QUICK)
      campaign.handedOut(`slow ${i}` as LeaseId, SLOW)
      campaign.answered(`quick ${i}` as LeaseId, QUICK, 100)
      if (i % 2 === 0) campaign.answered(`slow ${i}` as LeaseId, SLOW, 1000)
      else campaign.failed(`slow ${i}` as LeaseId, i)
    }
    const [quick, unknown, slow] = worth['ml-training']
    expect(quick).toBeGreaterThan(unknown!)
    expect(unknown).toBeGreaterThan(slow!)
    expect(new Set(worth['data-processing']).size).toBe(1)
  })

  it('CMP-4 remembers how often in a row a node gave no answer, once for all that it lost together', () => {
    const routes = createRoutes()
    const campaign = routes.open('ml-training')
    const fail = (lease: string, at: number): void => {
      campaign.handedOut(lease as LeaseId, SLOW)
      campaign.failed(lease as LeaseId, at)
    }
    expect(routes.met(SLOW)).toBeUndefined()
    fail('a', 10_000)
    fail('b', 10_010)
    fail('c', 20_000)
    expect(routes.met(SLOW)).toEqual({ count: 2, last: 20_000 })
    campaign.answered('a' as LeaseId, SLOW, 15_000)
    expect(routes.met(SLOW)).toBeUndefined()
  })

  it('RTE-1 says whom a node comes before, and why', () => {
    const routes = createRoutes((node) => ({
      trust: node === QUICK ? 0.9 : 0.05,
      anomaly: node === QUICK ? 0 : 0.9,
    }))
    expect(routes.placeOf(QUICK)).toBeUndefined()
    for (const node of [QUICK, SLOW, NEW]) routes.met(node)
    const campaign = routes.open('ml-training')
    for (let i = 0; i < 20; i++) {
      campaign.handedOut(`${i}` as LeaseId, SLOW)
      campaign.failed(`${i}` as LeaseId, i * 10_000 + 10_000)
    }
    expect(routes.placeOf(QUICK)).toEqual({ before: 2, others: 2, reasons: ['reputable'], failures: 0 })
    expect(routes.placeOf(SLOW)).toEqual({
      ...{ before: 0, others: 2, failures: 20 },
      reasons: ['unreliable', 'unproven', 'slow'],
    })
  })

  it('RTE-1 goes by what is thought of a node when it last offered itself', () => {
    let trust = 0
    const routes = createRoutes(() => ({ trust, anomaly: 0 }))
    const worth = (): number => routes.open('ml-training').next().worthOf(QUICK, 0)
    const before = worth()
    trust = 1
    expect(worth()).toBe(before)
    routes.met(QUICK)
    expect(worth()).toBeGreaterThan(before)
  })
})
