import { systemClock, systemTimers } from '../adapters/system.ts'
import { type AskeeError, errorCode } from '../errors.ts'
import type { NodeId } from '../ids.ts'
import type { Mesh, TopicName, TopicRules } from '../ports/mesh.ts'

/**
 * The vitest functions that the acceptance suite uses. The caller passes them in, so that code outside tests can import this
 * package's fakes without loading vitest.
 */
export type VitestFunctions = Pick<
  typeof import('vitest'),
  'describe' | 'it' | 'expect' | 'beforeAll' | 'afterAll'
>

/** Gives the acceptance suite access to the `Mesh` implementation under test. */
export interface MeshTestNetwork {
  /** Starts new nodes that are fully connected and present in each other's routing tables. */
  start(count: number, topics: ReadonlyMap<TopicName, TopicRules>): Promise<Mesh[]>
  /** Returns a valid node id that no node in the network has. */
  strangerId(): NodeId
  stop(): Promise<void>
}

/** Returns the code and details of a promise's rejection, or the code `resolved` if it does not reject. */
export async function captureRejection(
  promise: Promise<unknown>,
): Promise<{ code: string | undefined; details: unknown }> {
  try {
    await promise
  } catch (error) {
    return { code: errorCode(error) ?? String(error), details: (error as AskeeError).details }
  }
  return { code: 'resolved', details: {} }
}

/** Returns only the code from `captureRejection`. */
export async function codeOf(promise: Promise<unknown>): Promise<string | undefined> {
  return (await captureRejection(promise)).code
}

/** Polls until `check` neither throws nor returns false. After a minute it throws the last failure. */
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

/** Registers hooks that start nodes before a group of tests and stop them afterwards. */
export function setUpSuiteNodes(
  { beforeAll, afterAll }: VitestFunctions,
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
