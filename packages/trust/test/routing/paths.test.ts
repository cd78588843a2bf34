import type { NodeId } from '@askee/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { chooseDisjointPaths, createRouter, type PathCandidate } from '../../src/routing/index.ts'

const path: fc.Arbitrary<PathCandidate> = fc.record({
  node: fc.string({ minLength: 1 }).map((name) => name as NodeId),
  worth: fc.constantFrom(0, 0.2, 0.5, 1),
  risks: fc.uniqueArray(fc.constantFrom('a', 'b', 'c', 'd'), { maxLength: 2 }),
})
const paths = fc.uniqueArray(path, { selector: ({ node }) => node, maxLength: 8 })

const inCommon = (one: PathCandidate, others: readonly PathCandidate[]): number =>
  one.risks.filter((risk) => others.some(({ risks }) => risks.includes(risk))).length

describe('path selection', () => {
  it('RTE-2 RTE-3 prefers paths that share the fewest points of failure, then those with higher scores', async () => {
    await fc.assert(
      fc.property(paths, fc.nat(4), paths, (all, count, taken) => {
        const useful = all.filter(({ worth }) => worth > 0)
        const choice = useful.length > 0 ? useful : all
        const chosen = chooseDisjointPaths(all, count, taken)
        expect(new Set(chosen).size).toBe(Math.min(count, choice.length))
        for (const [at, one] of chosen.entries()) {
          expect(choice).toContain(one)
          const before = [...taken, ...chosen.slice(0, at)]
          for (const other of choice.filter((other) => !chosen.slice(0, at + 1).includes(other))) {
            const more = inCommon(one, before) - inCommon(other, before)
            expect(more < 0 || (more === 0 && one.worth >= other.worth)).toBe(true)
          }
        }
      }),
      { seed: 1 },
    )
  })

  it('RTE-3 prefers nearby relays of different operators and networks', () => {
    const [near, sibling, neighbour, far] = ['near', 'sibling', 'neighbour', 'far'] as NodeId[] as [
      NodeId,
      NodeId,
      NodeId,
      NodeId,
    ]
    const stopped = new Set<NodeId>()
    const router = createRouter(undefined, (node) => !stopped.has(node))
    router.met(near, 'anna' as NodeId)
    router.met(sibling, 'anna' as NodeId)
    const relay = (node: NodeId, latency: number, network: string, isUsed = false) => ({
      ...{ node, latency, network, isUsed },
    })
    const known = [
      relay(sibling, 20, '9.1'),
      relay(near, 10, '8.8'),
      relay(neighbour, 20, '8.8'),
      relay(far, 300, '9.9'),
    ]
    expect(router.relays(known, 2)).toEqual([near, far])
    expect(router.relays(known, 1, [relay(near, 10, '8.8')])).toEqual([far])
    stopped.add(near)
    expect(router.relays(known, 2)).toEqual([sibling, neighbour])
    for (const node of [sibling, neighbour]) stopped.add(node)
    expect(router.relays(known, 2)).toEqual([far])
    stopped.add(far)
    expect(router.relays(known, 2)).toHaveLength(2)
    stopped.clear()
    const inUse = [relay(far, 40, '9.9', true), relay(near, 10, '8.8')]
    expect(router.relays(inUse, 1)).toEqual([far])
  })
})
