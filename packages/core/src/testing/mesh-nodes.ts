import { systemClock, systemTimers } from '../adapters/system.ts'
import { type AskeeError, errorCode } from '../errors.ts'
import type { NodeId } from '../ids.ts'
import type { Mesh, TopicName, TopicRules } from '../ports/mesh.ts'

/** vitest's functions, injected so that programs can import the fakes without vitest. */
export type TestFunctions = Pick<
  typeof import('vitest'),
  'describe' | 'it' | 'expect' | 'beforeAll' | 'afterAll'
>

/** Gives the acceptance suite access to the `Mesh` implementation under test. */
export interface MeshTestNetwork {
  /** Starts new nodes that are fully connected and present in each other's routing tables. */
  start(count: number, topics: ReadonlyMap<TopicName, TopicRules>): Promise<Mesh[]>
  /** A valid id that no node has. */
  strangerId(): NodeId
  /** Stops every node that was started. */
  stop(): Promise<void>
}

/** Returns the code and details of a promise's rejection, or the code `resolved` if it does not reject. */
export async function rejectionOf(
  promise: Promise<unknown>,
): Promise<{ code: string | undefined; details: unknown }> {
  try {
    await promise
  } catch (error) {
    return { code: errorCode(error) ?? String(error), details: (error as AskeeError).details }
  }
  return { code: 'resolved', details: {} }
}

/**
 * Polls until `check` neither throws nor returns false. It throws the last failure after a minute, which allows for a
 * busy machine.
 */
export async function eventually(check: () => unknown): Promise<void> {
  const giveUp = systemClock.monotonic() + 60_000
  for (;;) {
    try {
      if ((await check()) === false) throw new Error('the condition does not hold')
      return
    } catch (error) {
      if (systemClock.monotonic() > giveUp) throw error
      await systemTimers.sleep(50)
    }
  }
}

/** Nodes for one group of tests, started before it and stopped after it. */
export function nodesFor(
  { beforeAll, afterAll }: TestFunctions,
  makeNetwork: () => MeshTestNetwork,
  count: number,
  topics: ReadonlyMap<TopicName, TopicRules> = new Map(),
): { nodes: Mesh[]; network: MeshTestNetwork } {
  const network = makeNetwork()
  const nodes: Mesh[] = []
  beforeAll(async () => {
    nodes.push(...(await network.start(count, topics)))
  })
  afterAll(() => network.stop())
  return { nodes, network }
}
