import { subscribe } from 'node:diagnostics_channel'
import type { Timestamp } from '@askee/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { createGovernor, type ReportedReason } from '../../../packages/idle/src/governor/index.ts'
import { simulateDay } from '../../../packages/simulator/src/scenarios/day/scenario.ts'
import { prepareTlc } from '../../../scripts/tlc.ts'
import { recordConsentTraces } from './consent-recording.ts'
import { recordFragmentTraces } from './fragments-recording.ts'
import { type GovernorMessage, GovernorRecorder, STOP_REASON_SOURCES } from './governor-recorder.ts'
import { createGovernorRecording } from './models.ts'
import {
  recordAdaptiveCampaigns,
  recordRandomCampaigns,
  recordTrustStoreTrace,
  recordVotingTraces,
} from './recordings.ts'
import { recordRefereeTraces } from './referee-recording.ts'
import { findUnrecordedEvents, findViolation, type TraceEvent } from './replay.ts'

let governor: GovernorRecorder
subscribe('askee:governor', (message) => governor.record(message as GovernorMessage))

const missing = await prepareTlc()

/** A randomly generated action of the user, the rules or the worker. */
type Act = { readonly type: string; readonly until: number; readonly source: number; readonly act: number }

/** Runs a governor through the actions with a worker that obeys it, and returns the trace. */
function runGovernor(acts: readonly Act[]): readonly TraceEvent[] {
  governor = new GovernorRecorder()
  let now: Timestamp = 0
  let running = 0
  let admitted = 'all'
  const real = createGovernor({
    clock: { now: () => now, monotonic: () => now },
    memory: { read: () => null, write: () => undefined },
    admit: (work) => (admitted = work),
  })
  const reasons = (['work', 'finish', 'freeze', 'stop'] as const).map(
    (action): ReportedReason => ({
      code: 'rules/hours',
      until: null,
      measured: null,
      threshold: null,
      action,
    }),
  )
  for (const { type, until, source, act } of acts) {
    now += 1
    if (type === 'pause') real.pause(now + 1 + until)
    else if (type === 'finish') real.finish()
    else if (type === 'resume') real.resume()
    else if (type === 'anyway') real.runAnyway(now + 1 + until)
    else if (type === 'report')
      real.report(STOP_REASON_SOURCES[source % STOP_REASON_SOURCES.length]!, [
        { ...reasons[act]!, until: now + 4 * until },
      ])
    else real.verdict()
    if (admitted === 'all' && running < 2) running++
    else if (admitted === 'begun' && running > 0) running--
    else if (admitted === 'nothing') running = 0
    real.run(running)
  }
  return governor.trace
}

describe.skipIf(missing !== null)('traces of the state machines conform to the specifications', () => {
  it('SPC-1 the governor follows its specification over a simulated day, and when overrides and reasons to stop arrive at random', async () => {
    const act = fc.record({
      type: fc.constantFrom('pause', 'finish', 'resume', 'anyway', 'report', 'report', 'look'),
      until: fc.nat(5),
      source: fc.nat(3),
      act: fc.nat(3),
    })
    const walks = await fc.sample(fc.array(act, { minLength: 40, maxLength: 40 }), { seed: 16, numRuns: 50 })
    const traces = walks.map(runGovernor)
    governor = new GovernorRecorder()
    simulateDay(16)
    traces.push(governor.trace)
    const recording = createGovernorRecording(traces)
    expect(await findViolation(recording)).toBeNull()
    expect(findUnrecordedEvents(recording)).toEqual([])
  })

  // mistakes.test.ts seeds bugs into these two. The traces of real nodes cover all their events.
  it.each([
    ['the consent life cycle under random user actions', recordConsentTraces],
    ['voting with a crashing node', recordVotingTraces],
  ])('SPC-1 %s conforms to its specification', async (_, record) => {
    expect(await findViolation(await record())).toBeNull()
  })

  it.each([0, 1])('SPC-1 voting with f = %i conforms to its specification under random events', async (f) => {
    expect(await findViolation(recordRandomCampaigns(f))).toBeNull()
  })

  it.each([
    ['an adaptive campaign with a trusted node that starts lying', recordAdaptiveCampaigns],
    ['fragment storage with departing and lying holders', recordFragmentTraces],
    ['the trust store with two colluding nodes', recordTrustStoreTrace],
  ])('SPC-1 %s conforms to its specification', async (_, record) => {
    const recording = await record()
    expect(await findViolation(recording)).toBeNull()
    expect(findUnrecordedEvents(recording)).toEqual([])
  })

  it('SPC-1 CMP-12 campaigns with colluders conform to the referee specification', async () => {
    const recording = recordRefereeTraces()
    expect(await findViolation(recording)).toBeNull()
    expect(findUnrecordedEvents(recording)).toEqual([])
  })
})
