import type { NodeId } from '@askee/core'
import * as fc from 'fast-check'
import {
  FRAGMENT_LOOKUP_PROTOCOL,
  FRAGMENT_LOOKUP_PROTOCOL_LIMITS,
  FRAGMENT_STORAGE_PROTOCOL,
  FRAGMENT_STORAGE_PROTOCOL_LIMITS,
} from '../../../packages/personality/src/fragments/protocol.ts'
import {
  createHolderNetwork,
  versionedFragmentSchema,
} from '../../../packages/personality/test/fragments/nodes.ts'
import type { TraceEvent, TraceRecording } from './replay.ts'

/** Milliseconds per time step of the TLA+ specification. A fragment of the kind `relationships` lives for four steps. */
const TICK_MS = 75_000
/** Time within which a fragment is copied to another node after a node that held it has left. */
const REPLACEMENT_MS = 3000
const HOLDERS = ['holder-0', 'holder-1'] as const
const LIAR = 'liar'

/**
 * Records what happens to a fragment until its owner shuts down. The nodes that hold the fragment come and go, and one of them
 * returns stale data.
 */
export async function recordFragmentTraces(): Promise<TraceRecording> {
  const act = fc.constantFrom('wait', 'wait', 'wait', ...HOLDERS)
  const walks = await fc.sample(fc.array(act, { minLength: 30, maxLength: 30 }), { seed: 16, numRuns: 20 })
  const traces: TraceEvent[][] = []
  for (const walk of walks)
    traces.push(await follow([...walk, 'die', 'wait', 'wait', 'wait', 'wait', 'wait']))
  return {
    specification: 'FragmentsTrace',
    constants: { Holders: [...HOLDERS, LIAR], Liars: [LIAR], Lifetime: 4, Versions: 1000 },
    invariants: ['OneHonestHolderSuffices', 'ErasedInTime'],
    traces,
  }
}

async function follow(acts: readonly string[]): Promise<TraceEvent[]> {
  const { time, node, all, add, own } = await createHolderNetwork(HOLDERS.length)
  const liar = await node(LIAR)
  let first = new Uint8Array(0)
  liar.handle(FRAGMENT_STORAGE_PROTOCOL, FRAGMENT_STORAGE_PROTOCOL_LIMITS, async ({ body }) => {
    if (first.length === 0) first = new Uint8Array(body)
    return new Uint8Array(0)
  })
  liar.handle(FRAGMENT_LOOKUP_PROTOCOL, FRAGMENT_LOOKUP_PROTOCOL_LIMITS, async () => first)

  const trace: TraceEvent[] = []
  let version = 0
  const relationships = () => {
    trace.push({ event: 'refreshed' })
    return { version: ++version }
  }
  const fragments = await own('owner', { relationships })
  const reader = await own('reader', {})
  const observe = async (): Promise<void> => {
    const search = reader.find('relationships', versionedFragmentSchema)
    await time.advance(400)
    const keepers = HOLDERS.filter((name) => (all.get(name as NodeId)?.holder.holds().count ?? 0) > 0)
    trace.push({ event: 'searched', keepers, found: (await search)?.version ?? 0 })
  }
  await fragments.start()
  await time.advance(REPLACEMENT_MS)
  await observe()
  for (const name of acts) {
    if (name === 'wait') {
      const before = trace.length
      await time.advance(TICK_MS)
      // The tick precedes any refresh made during it.
      trace.splice(before, 0, { event: 'passed' })
    } else if (name === 'die') {
      trace.push({ event: 'died' })
      await fragments.stop()
    } else {
      const held = all.get(name as NodeId)
      trace.push({ event: held === undefined ? 'arrived' : 'departed', holder: name })
      if (held === undefined) await add(name)
      else {
        all.delete(name as NodeId)
        await held.holder.stop()
        await held.mesh.stop()
      }
      await time.advance(REPLACEMENT_MS)
    }
    await observe()
  }
  return trace
}
