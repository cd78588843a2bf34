import { subscribe } from 'node:diagnostics_channel'
import { grantForTest } from '@askee/consent/testing'
import { digestOf } from '@askee/core'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  Cluster,
  createCampaignSpec,
  expectFinished,
} from '../../../packages/requester/test/cluster/support/cluster.ts'
import {
  createCheatingTask,
  createFunctionExecutor,
  honestTask,
  type TaskFunction,
} from '../../../packages/requester/test/cluster/support/function-executor.ts'
import { prepareTlc } from '../../../scripts/tlc.ts'
import { type CampaignMessage, CampaignRecorder, labelAnswersByCorrectness } from './campaign-recorder.ts'
import { ConsentRecorder } from './consent-recorder.ts'
import { createConsentRecording, createReplicationRecording } from './models.ts'
import { findUnrecordedEvents, findViolation, type TraceEvent } from './replay.ts'

/** A recorder for each campaign, by its id. */
const recorders = new Map<string, CampaignRecorder>()
subscribe('askee:campaign', (message) => {
  const { event, result } = message as CampaignMessage
  const { campaign } = result.state.config
  const recorder = recorders.get(campaign) ?? new CampaignRecorder()
  recorders.set(campaign, recorder)
  recorder.record(event, result)
})

const missing = await prepareTlc()
const HOUR = 3_600_000
/** Milliseconds to wait after suspending a consent, so that work that wrongly starts would appear in the trace. */
const PAUSE = 10_000

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

function eventsIn(traces: readonly (readonly TraceEvent[])[]): Set<string> {
  return new Set(traces.flat().map(({ event }) => event))
}

describe.skipIf(missing !== null)('traces of in-process nodes conform to the specifications', () => {
  it('SPC-1 replication follows its specification when nodes lie, are cut off or leave, and when a campaign is cancelled', async () => {
    const open = Promise.withResolvers<void>()
    const whenOpen: TaskFunction = async (request) => {
      await open.promise
      return honestTask(request)
    }
    const requester = await cluster.requester()
    const [sleeper, leaver, ...others] = await cluster.volunteers(5, whenOpen)
    const liar = await cluster.volunteer(createCheatingTask(1))
    const spec = createCampaignSpec(8, { deadline: HOUR })
    const right = await Promise.all(
      spec.inputs.map(async (input) => digestOf((await honestTask({ input } as never)).output)),
    )
    const id = await requester.submit(spec)
    const isBusy = (one = sleeper): boolean => (one?.worker.status().leases.length ?? 0) > 0
    await cluster.eventually(() => isBusy(sleeper) && isBusy(leaver)).toBe(true)
    // An assignment that is cut off would be missed too, but never return.
    await cluster.time.sleep(1000)
    cluster.network.partition([sleeper!.id])
    const seen = (): Set<string> => eventsIn(recorders.get(id)?.traces ?? [])
    await cluster.eventually(() => seen().has('missed')).toBe(true)
    cluster.network.heal()
    await requester.mesh.dial(sleeper!.mesh.addresses()[0]!)
    await cluster.eventually(() => seen().has('returned')).toBe(true)
    leaver!.registry.revoke(leaver!.consent, 'a test')
    await cluster.eventually(() => seen().has('departed')).toBe(true)
    open.resolve()
    await expectFinished(requester, id)
    await requester.cancel(await requester.submit(spec), 'a test')

    const traces = [...recorders.values()].flatMap((recorder) =>
      recorder.traces.map((trace, task) =>
        labelAnswersByCorrectness(trace, (output) => output === right[task]),
      ),
    )
    const nodes = [sleeper!, leaver!, ...others, liar].map((volunteer) => volunteer.id)
    const recording = createReplicationRecording(nodes, [liar.id], traces)
    await cluster.stop()
    expect(await findViolation(recording)).toBeNull()
    // `test/e2e/jobs/restart.test.ts` kills requesters.
    expect(findUnrecordedEvents(recording)).toEqual(['restarted'])
  })

  it('SPC-1 consents follow their specification until they are refused, revoked or expired', async () => {
    const recorder = new ConsentRecorder(cluster.time)
    const requester = await cluster.requester()
    const executor = recorder.wrap(createFunctionExecutor(honestTask))
    const { registry, consent } = await cluster.volunteer(honestTask, { executor })
    recorder.follow(registry)
    const run = async (): Promise<void> =>
      expectFinished(requester, await requester.submit(createCampaignSpec(3, { f: 0, deadline: HOUR })))
    await run()
    registry.suspend(consent, 'a test')
    const waiting = run()
    await cluster.time.sleep(PAUSE)
    registry.resume(consent)
    await waiting
    registry.renew(consent)
    await run()
    registry.revoke(consent, 'a test')
    const asker = cluster.requesterIdentity.id
    grantForTest(registry, asker, { lifetime: 1000 })
    const { id } = registry.propose(asker, registry.show(consent).terms)
    registry.refuse(id, 'a test')
    const isExpired = (): boolean => {
      registry.sweep()
      return eventsIn(recorder.traces()).has('expired')
    }
    await cluster.eventually(isExpired).toBe(true)

    const recording = createConsentRecording(recorder.traces())
    await cluster.stop()
    expect(await findViolation(recording)).toBeNull()
    expect(findUnrecordedEvents(recording)).toEqual([])
  })
})
