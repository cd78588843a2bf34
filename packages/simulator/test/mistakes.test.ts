import type * as Consent from '@askee/consent/machine'
import type * as Machines from '@askee/requester/machines'
import { describe, expect, it, vi } from 'vitest'
import { type MeshInit, simulateMesh } from '../src/index.ts'

/** Names the bug that the current test injects into the product. */
const broken = vi.hoisted(() => ({ rule: '' }))

vi.mock('@askee/requester/machines', async (original) => {
  const machines = await original<typeof Machines>()
  const initialCoordinatorState: typeof machines.initialCoordinatorState = (config) =>
    machines.initialCoordinatorState(broken.rule === 'votes' ? { ...config, f: config.f - 1 } : config)
  const serializeStateRecords: typeof machines.serializeStateRecords = (state, keys) =>
    machines
      .serializeStateRecords(state, keys)
      .filter(({ value }) => broken.rule !== 'journal' || value?.includes('accepted') !== true)
  const stepCoordinator: typeof machines.stepCoordinator = (state, event) =>
    machines.stepCoordinator(
      state,
      broken.rule === 'stall' && event.type === 'refereed' ? { ...event, task: -1 } : event,
    )
  return { ...machines, initialCoordinatorState, serializeStateRecords, stepCoordinator }
})
vi.mock('@askee/consent/machine', async (original) => {
  const machine = await original<typeof Consent>()
  const transitionConsent: typeof machine.transitionConsent = (state, action) => {
    const { state: next, effects } = machine.transitionConsent(state, action)
    const isKept = broken.rule === 'kill'
    return { state: next, effects: isKept ? effects.filter(({ type }) => type !== 'kill') : effects }
  }
  return { ...machine, transitionConsent }
})

const MESH: MeshInit = {
  nodes: 100,
  faulty: 20,
  faults: ['liar'],
  f: 1,
  assurance: 'strict',
  seed: 2,
  span: 3_600_000,
}

describe('a virtual mesh with a bug injected into the product', () => {
  it.each([
    ['votes', 'CMP-3 accepting f equal results', /1 computers were enough for a wrong result/],
    [
      'kill',
      'CON-5 not killing a revoked task',
      /a task runs at n\d+ under a consent that is (revoked|expired)/,
    ],
    ['journal', 'CMP-2 not journaling results', /after a restart .* has lost the result/],
    ['stall', "CMP-12 ignoring the referee's result", /there is no progress/],
  ])('SIM-2 detects the bug "%s" (%s)', (rule, _, violation) => {
    broken.rule = rule
    expect(() =>
      simulateMesh({
        ...MESH,
        ...(rule === 'stall' ? { nodes: 20, span: 60_000, faulty: 6 } : { referee: false }),
      }),
    ).toThrow(new RegExp(`${violation.source}[^]*seed 2, within a minute after`))
  })
})
