import { grantForTest, testRegistry } from '@askee/consent/testing'
import { systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import * as fc from 'fast-check'
import { createConsentRecording } from './models.ts'
import type { TraceEvent, TraceRecording } from './replay.ts'

const DAY = 24 * 3_600_000
const [REQUESTER, VOLUNTEER] = [createIdentity(systemRandom).id, createIdentity(systemRandom).id]
const QUESTION = {
  requester: REQUESTER,
  kind: 'scientific-compute',
  purpose: 'tests',
  memoryBytes: 1,
  durationMs: 1,
  requesterReputation: 0,
} as const

/** Records random user actions on consents, with a worker that starts every task that it is allowed to. */
export async function recordConsentTraces(): Promise<TraceRecording> {
  const act = fc.constantFrom(
    'begin',
    'begin',
    'begin',
    'finish',
    'wait',
    'look',
    'suspend',
    'resume',
    'renew',
    'revoke',
  )
  const walks = await fc.sample(fc.array(act, { minLength: 20, maxLength: 20 }), { seed: 16, numRuns: 30 })
  const traces: TraceEvent[][] = []
  for (const walk of walks) traces.push(await follow(walk))
  return createConsentRecording(traces)
}

async function follow(walk: readonly string[]): Promise<TraceEvent[]> {
  const time = new VirtualTime()
  const { registry } = testRegistry(VOLUNTEER, { clock: time })
  const { id } = grantForTest(registry, REQUESTER, { lifetime: 2 * DAY })
  const trace: TraceEvent[] = []
  let running: string[] = []
  registry.onEnded(() => {
    running = []
  })
  const acts: Readonly<Record<string, (task: string) => unknown>> = {
    begin: (task) => {
      registry.check(id, QUESTION)
      trace.push({ event: 'begun', task })
      running.push(task)
    },
    finish: () => {
      const task = running.pop()
      if (task !== undefined) trace.push({ event: 'finished', task })
    },
    suspend: () => registry.suspend(id, 'a test'),
    resume: () => registry.resume(id),
    renew: () => registry.renew(id),
    revoke: () => registry.revoke(id, 'a test'),
    look: () => registry.sweep(),
  }
  let written = 0
  const writeHistory = (): void => {
    const entries = registry.history.entries(id)
    for (const { act, outcome } of entries.slice(written)) {
      if (outcome !== 'done') continue
      if (act !== 'used' && act !== 'erased' && act !== 'told') trace.push({ event: act })
    }
    written = entries.length
  }
  writeHistory()
  for (const [i, name] of walk.entries()) {
    if (name === 'wait') {
      const { claims, phase } = registry.show(id)
      const isOver = (): boolean => time.now() >= (claims?.expires ?? 0)
      const wasOver = isOver()
      await time.advance(DAY)
      if (isOver() && !wasOver && phase !== 'revoked') trace.push({ event: 'late' })
    }
    try {
      acts[name]?.(`task ${i}`)
    } catch {
      // A refused action changes nothing.
    }
    writeHistory()
  }
  return trace
}
