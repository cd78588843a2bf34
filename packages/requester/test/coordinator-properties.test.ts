import { chooseCaseCount } from '@askee/core/testing'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { OpenTask } from '../src/coordinator/state/task.ts'
import { countMissingReplicas } from '../src/coordinator/state/votes.ts'
import {
  type ChaosNodeBehavior,
  ChaosSimulation,
  type ChaosSimulationInit,
  correctOutputDigest,
  FAULTY_BEHAVIORS,
} from './support/chaos.ts'

/** A pool with at most f faulty nodes and at least 2f+1 honest ones, so that every task can be decided. */
const withinBound: fc.Arbitrary<ChaosSimulationInit> = fc.integer({ min: 1, max: 2 }).chain((f) =>
  fc.record({
    f: fc.constant(f),
    tasks: fc.integer({ min: 1, max: 8 }),
    nodes: fc
      .tuple(
        fc.array(fc.constantFrom<ChaosNodeBehavior>('honest', 'honest', 'flaky', 'slow', 'sleeper'), {
          minLength: 2 * f + 1,
          maxLength: 2 * f + 4,
        }),
        fc.array(fc.constantFrom(...FAULTY_BEHAVIORS), { maxLength: f }),
      )
      .map(([good, bad]): ChaosNodeBehavior[] => [...bad, ...good]),
    choices: fc.array(fc.nat({ max: 1000 }), { minLength: 1, maxLength: 60 }),
    crashEvery: fc.constantFrom(0, 0, 7, 31),
    engines: fc.constantFrom('any', 'diverse'),
    assurance: fc.constantFrom('strict', 'adaptive'),
  }),
)

/** Generates arbitrary pools, including ones that are too small, all faulty or empty. */
const anyPool: fc.Arbitrary<ChaosSimulationInit> = fc.record({
  f: fc.integer({ min: 0, max: 2 }),
  tasks: fc.integer({ min: 1, max: 5 }),
  nodes: fc.array(
    fc.constantFrom<ChaosNodeBehavior>('honest', 'slow', 'flaky', 'sleeper', ...FAULTY_BEHAVIORS),
    {
      maxLength: 7,
    },
  ),
  choices: fc.array(fc.nat({ max: 1000 }), { minLength: 1, maxLength: 60 }),
  crashEvery: fc.constantFrom(0, 13),
  engines: fc.constantFrom('any', 'diverse'),
  assurance: fc.constantFrom('strict', 'adaptive'),
})

function isHonest(init: ChaosSimulationInit, node: number): boolean {
  return isHonestBehavior(init.nodes[node])
}

function isHonestBehavior(behavior: ChaosNodeBehavior | undefined): boolean {
  return ['honest', 'slow', 'flaky', 'sleeper'].includes(behavior ?? '')
}

describe('the coordinator with unreliable messages, faulty nodes and crashes', () => {
  it('CMP-3 accepts a correct result for every task and accuses no honest node, with at most f faulty nodes', async () => {
    await fc.assert(
      fc.property(withinBound, (init) => {
        const chaos = new ChaosSimulation({ ...init, deadlineSeconds: 2000 })
        chaos.run()
        expect(chaos.state.phase).toBe('finished')
        chaos.state.tasks.forEach((task, index) => {
          expect(task.outcome).toMatchObject({
            kind: 'accepted',
            vote: { output: correctOutputDigest(index) },
          })
        })
        for (const node of chaos.accused) expect(isHonest(init, node)).toBe(false)
      }),
      { numRuns: chooseCaseCount(60, 100) },
    )
  })

  it('CMP-3 accepts only results that two engines agree on in a diverse campaign, for any pool', async () => {
    await fc.assert(
      fc.property(anyPool, (init) => {
        const chaos = new ChaosSimulation({ ...init, engines: 'diverse' })
        chaos.run()
        for (const task of chaos.state.tasks) {
          if (task.status === 'accepted')
            expect(task.agreed).toEqual({ v8: expect.any(Number), wasmtime: expect.any(Number) })
        }
      }),
      { numRuns: chooseCaseCount(60, 100) },
    )
  })

  it('CMP-3 accepts no wrong result and accuses no honest node when one engine is faulty', async () => {
    const faulty = fc.constantFrom('v8', 'wasmtime')
    await fc.assert(
      fc.property(withinBound, faulty, (init, faultyEngine) => {
        const nodes = init.nodes.map((behavior) => (isHonestBehavior(behavior) ? behavior : 'silent'))
        const chaos = new ChaosSimulation({ ...init, nodes, engines: 'diverse', faultyEngine })
        chaos.run()
        expect(chaos.accepted).toEqual(new Map())
        expect(chaos.accused).toEqual(new Set())
      }),
      { numRuns: chooseCaseCount(60, 100) },
    )
  })

  it('CMP-4 ends every task exactly once, for any pool', async () => {
    await fc.assert(
      fc.property(anyPool, (init) => {
        const chaos = new ChaosSimulation(init)
        chaos.run()
        expect(chaos.state.phase).not.toBe('running')
        expect(chaos.state.open).toBe(0)
        for (const times of chaos.accepted.values()) expect(times).toBe(1)
        for (const node of Object.values(chaos.state.nodes)) expect(node.inFlight).toBe(0)
        for (const [index, task] of chaos.state.tasks.entries()) {
          const accepted = task.outcome?.kind === 'accepted'
          expect(chaos.accepted.has(index)).toBe(accepted)
        }
      }),
      { numRuns: chooseCaseCount(60, 100) },
    )
  })

  it('CMP-2 restores the same state from the journal after every crash', async () => {
    await fc.assert(
      fc.property(anyPool, (init) => {
        const chaos = new ChaosSimulation(init)
        chaos.run(400)
        const { retry, ...others } = chaos.state
        const { retry: kept, ...journaled } = chaos.journaled()
        expect(journaled).toEqual(others)
        // Their order does not matter, and tasks that need no more replicas are skipped.
        const wanting = (index: number): boolean =>
          countMissingReplicas(chaos.state, chaos.state.tasks[index] as OpenTask) > 0
        expect([...kept]).toEqual([...retry].filter(wanting).sort((a, b) => a - b))
      }),
      { numRuns: chooseCaseCount(60, 100) },
    )
  })

  it('CMP-3 gives a node at most one concurrent replica and one vote per task', async () => {
    await fc.assert(
      fc.property(anyPool, (init) => {
        const chaos = new ChaosSimulation(init)
        for (let i = 0; i < 40; i++) {
          chaos.run(i === 0 ? 20 : 10)
          for (const task of chaos.state.tasks) {
            const nodes = task.leases.map((lease) => chaos.state.leases.get(lease)?.node)
            expect(new Set(nodes).size).toBe(nodes.length)
          }
        }
      }),
      { numRuns: 40 },
    )
  })
})
