import type { LeaseId, NodeId } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import {
  addStrategyReward,
  createRouter,
  nextStrategy,
  type RoutingStrategy,
  type StrategyStats,
} from '../../src/routing/index.ts'

const ARMS = ['semantic', 'trust-first', 'least-loaded'] as const

/** Simulates `rounds` choices of a strategy, and counts how often each is chosen. `score` gives each strategy's mean reward. */
function play(
  score: Readonly<Partial<Record<RoutingStrategy, number>>>,
  rounds: number,
  before: StrategyStats = {},
): { chosen: Map<RoutingStrategy, number>; experience: StrategyStats } {
  const random = seededRandom(rounds)
  const chosen = new Map<RoutingStrategy, number>()
  let experience = before
  for (let i = 0; i < rounds; i++) {
    const strategy = nextStrategy(experience, ARMS)
    chosen.set(strategy, (chosen.get(strategy) ?? 0) + 1)
    const noise = (random.bytes(1)[0]! / 255 - 0.5) / 5
    experience = addStrategyReward(experience, strategy, (score[strategy] ?? 0) + noise)
  }
  return { chosen, experience }
}

describe('strategy selection', () => {
  it('RTE-2 learns the best strategy, and adapts when rewards change', () => {
    const first = play({ semantic: 0.4, 'trust-first': 0.6, 'least-loaded': 0.4 }, 2000)
    expect(first.chosen.get('trust-first')).toBeGreaterThan(1400)
    const changed = { semantic: 0.4, 'trust-first': 0.2, 'least-loaded': 0.4 }
    const { experience } = play(changed, 3000, first.experience)
    expect(play(changed, 300, experience).chosen.get('trust-first') ?? 0).toBeLessThan(60)
  })
})

describe('the router', () => {
  const QUICK = 'quick' as NodeId
  const SLOW = 'slow' as NodeId
  const NEW = 'new' as NodeId

  it('RTE-1 prefers nodes that were fast at the same kind of task in other campaigns', () => {
    const router = createRouter()
    const campaign = router.open('ml-training')
    /** Scores summed over all strategies tried. */
    const score = { 'ml-training': [0, 0, 0], 'data-processing': [0, 0, 0] }
    for (let i = 0; i < 200; i++) {
      campaign.next()
      for (const [content, sums] of Object.entries(score)) {
        const route = router.open(content).next()
        for (const [at, node] of [QUICK, NEW, SLOW].entries()) sums[at]! += route.worthOf(node, 0)
      }
      campaign.handedOut(`quick ${i}` as LeaseId, QUICK)
      campaign.handedOut(`slow ${i}` as LeaseId, SLOW)
      campaign.answered(`quick ${i}` as LeaseId, QUICK, 100)
      if (i % 2 === 0) campaign.answered(`slow ${i}` as LeaseId, SLOW, 1000)
      else campaign.failed(`slow ${i}` as LeaseId, i)
    }
    const [quick, unknown, slow] = score['ml-training']
    expect(quick).toBeGreaterThan(unknown!)
    expect(unknown).toBeGreaterThan(slow!)
    expect(new Set(score['data-processing']).size).toBe(1)
  })

  it("CMP-4 counts a node's consecutive failures, where leases lost within a second are one failure", () => {
    const router = createRouter()
    const campaign = router.open('ml-training')
    const fail = (lease: string, at: number): void => {
      campaign.handedOut(lease as LeaseId, SLOW)
      campaign.failed(lease as LeaseId, at)
    }
    expect(router.met(SLOW)).toBeUndefined()
    fail('a', 10_000)
    fail('b', 10_010)
    fail('c', 20_000)
    expect(router.met(SLOW)).toEqual({ count: 2, last: 20_000 })
    campaign.answered('a' as LeaseId, SLOW, 15_000)
    expect(router.met(SLOW)).toBeUndefined()
  })

  it("RTE-1 reports a node's rank and the reasons for it", () => {
    const router = createRouter((node) => ({
      trust: node === QUICK ? 0.9 : 0.05,
      anomaly: node === QUICK ? 0 : 0.9,
    }))
    expect(router.placeOf(QUICK)).toBeUndefined()
    for (const node of [QUICK, SLOW, NEW]) router.met(node)
    const campaign = router.open('ml-training')
    for (let i = 0; i < 20; i++) {
      campaign.handedOut(`${i}` as LeaseId, SLOW)
      campaign.failed(`${i}` as LeaseId, i * 10_000 + 10_000)
    }
    expect(router.placeOf(QUICK)).toEqual({ before: 2, others: 2, reasons: ['reputable'], failures: 0 })
    expect(router.placeOf(SLOW)).toEqual({
      ...{ before: 0, others: 2, failures: 20 },
      reasons: ['unreliable', 'unproven', 'slow'],
    })
  })

  it('RTE-1 uses the reputation that a node had at its last offer', () => {
    let trust = 0
    const router = createRouter(() => ({ trust, anomaly: 0 }))
    const score = (): number => router.open('ml-training').next().worthOf(QUICK, 0)
    const before = score()
    trust = 1
    expect(score()).toBe(before)
    router.met(QUICK)
    expect(score()).toBeGreaterThan(before)
  })
})
