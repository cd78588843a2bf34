import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { AgentInit, FaultInjectionWrappers } from '@askee/agent'
import { type ControlClient, createControlClient } from '@askee/client'
import { digestOfConsentText } from '@askee/consent'
import type { NodeId } from '@askee/core'
import type { Executor } from '@askee/sandbox'
import { loadModule, WORKLOADS } from '@askee/workloads'
import { ASKEE_BIN_PATH, startAskee } from './askee.ts'

export interface RunningAgent {
  readonly pid: number
  readonly node: string
  readonly addresses: readonly string[]
  readonly client: ControlClient
  /** Sends SIGKILL: nothing is flushed and no peer is notified. */
  kill(): Promise<void>
  /** Stops the agent gracefully, as a service manager would. */
  stop(): Promise<void>
  /** Suspends the process, as when a laptop sleeps. The returned function resumes it. */
  sleep(): () => void
}

/** An agent that runs inside the test process. */
export type InProcessAgent = Pick<RunningAgent, 'node' | 'addresses' | 'client' | 'stop'>

/** Starts real agents for a test, with all their data in one temporary folder. */
export class AgentMeshFixture {
  readonly directory = mkdtempSync(join(tmpdir(), 'askee-e2e-'))
  readonly #running = new Set<RunningAgent>()
  readonly #hosted = new Set<InProcessAgent>()

  /**
   * Starts an agent inside the test's process, for a fifth of the CPU time that `start` needs. Commands and browsers can reach
   * the agent as usual. Tests that kill agents or inspect their processes must use `start`.
   */
  async host(
    name: string,
    bootstrap: readonly string[] = [],
    more: Partial<AgentInit> = {},
    decorators: FaultInjectionWrappers = {},
  ): Promise<InProcessAgent> {
    const { DEFAULT_AGENT_INIT, startAgent } = await import('@askee/agent')
    const init: AgentInit = {
      ...DEFAULT_AGENT_INIT,
      dataDirectory: join(this.directory, name),
      listen: ['/ip4/127.0.0.1/tcp/0'],
      bootstrap,
      network: 'local',
      localDiscovery: 'off',
      logLevel: 'error',
      simulator: [process.execPath, ASKEE_BIN_PATH, 'simulate'],
      ...more,
    }
    const { node, mesh, socket, stop, stopRequested } = await startAgent(init, decorators)
    let stopped: Promise<void> | undefined
    const agent: InProcessAgent = {
      node,
      addresses: mesh.addresses(),
      client: createControlClient(socket),
      stop: () => {
        this.#hosted.delete(agent)
        stopped ??= stop()
        return stopped
      },
    }
    this.#hosted.add(agent)
    void stopRequested.then(agent.stop)
    return agent
  }

  /**
   * Starts an in-process agent that returns wrong results without computing. All such agents return the same results.
   */
  async hostLiar(name: string, bootstrap: readonly string[]): Promise<InProcessAgent> {
    const { createFaultyExecutor } = await import('../../apps/cli/src/simulate/faults/executor.ts')
    const executor = (honest: Executor): Executor =>
      createFaultyExecutor(
        honest,
        { kinds: ['colluder'], seed: 1 },
        // Only a cheater that does not collude needs its node id.
        () => '' as NodeId,
        { steal: async () => undefined },
        () => {},
      )
    return this.host(name, bootstrap, { executor: 'portable' }, { executor })
  }

  async start(
    name: string,
    bootstrap: readonly string[] = [],
    more: readonly string[] = [],
    main?: string,
    /** The command to run; it must eventually start an agent. */
    command: readonly string[] = ['agent'],
  ): Promise<RunningAgent> {
    const options = [
      ...command,
      '--data',
      join(this.directory, name),
      '--listen',
      '/ip4/127.0.0.1/tcp/0',
      '--network',
      'local',
      '--no-mdns',
      // Fix the number of slots, so that tests do not depend on the machine.
      '--slots',
      '1',
      '--log-level',
      'error',
      '--lifeline',
      '--json',
      ...bootstrap.flatMap((address) => ['--bootstrap', address]),
      ...more,
    ]
    const child = startAskee(options, main)
    const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()))
    for await (const line of createInterface({ input: child.stdout! })) {
      const ready = JSON.parse(line) as { node: string; addresses: string[]; socket?: string }
      // Without a socket the line is a JSON error, and a client would connect to local port 80.
      if (ready.socket === undefined) throw new Error(`${name} did not start: ${line}`)
      const end = async (signal: NodeJS.Signals): Promise<void> => {
        this.#running.delete(agent)
        child.kill(signal)
        await exited
      }
      const agent: RunningAgent = {
        pid: child.pid ?? 0,
        node: ready.node,
        addresses: ready.addresses,
        client: createControlClient(ready.socket),
        kill: () => end('SIGKILL'),
        stop: () => end('SIGTERM'),
        sleep: () => {
          child.kill('SIGSTOP')
          return () => child.kill('SIGCONT')
        },
      }
      this.#running.add(agent)
      return agent
    }
    throw new Error(`${name} ended before it was ready`)
  }

  async stopAgents(): Promise<void> {
    const ends = [...this.#running].map((agent) => agent.kill())
    await Promise.all([...ends, ...[...this.#hosted].map((agent) => agent.stop())])
  }

  async stop(): Promise<void> {
    await this.stopAgents()
    rmSync(this.directory, { recursive: true, force: true })
  }
}

/** The purpose used in all consents and campaigns of these tests. */
export const TEST_CONSENT_PURPOSE = 'end-to-end test'

/** Lets a requester use a worker for an hour. @returns the consent's id */
export async function grantTestConsent(
  worker: Pick<RunningAgent, 'client'>,
  requester: Pick<RunningAgent, 'node'>,
  { ramMbMax = 512, storageGbMax = 1, bandwidthMbpsMax = 1000, purpose = TEST_CONSENT_PURPOSE } = {},
): Promise<string> {
  const terms = {
    requester: requester.node,
    purpose,
    kinds: ['scientific-compute' as const],
    lifetimeMs: 3_600_000,
    cpuPercentMax: 100,
    ramMbMax,
    storageGbMax,
    bandwidthMbpsMax,
    maxDurationHours: 1,
    minReputation: 0,
  }
  const text = await worker.client.consentText(terms)
  return (await worker.client.grant({ ...terms, textDigest: digestOfConsentText(text) })).id
}

/**
 * Waits until `condition` is true, checking every 50 ms. A slow condition, such as one that runs a command, is checked less
 * often, so that the checks leave CPU time for the awaited work.
 */
export async function waitForCondition(
  what: string,
  condition: () => Promise<boolean>,
  seconds = 240,
): Promise<void> {
  const giveUp = Date.now() + seconds * 1000
  for (;;) {
    const begun = performance.now()
    if (await condition()) return
    if (Date.now() > giveUp) throw new Error(`${what}: not within ${seconds} s`)
    const pause = Math.min(1000, Math.max(50, 4 * (performance.now() - begun)))
    await new Promise((resolve) => setTimeout(resolve, pause))
  }
}

/** Submits a campaign that counts the primes below 100 million. @returns the campaign id */
export async function submitPrimesCampaign(requester: InProcessAgent): Promise<string> {
  const workload = WORKLOADS.get('primes')!
  const inputs = workload.plan('default').next().value as readonly Uint8Array[]
  const module = await requester.client.putBlock(await loadModule(workload.moduleName))
  const digests: string[] = []
  for (const input of inputs) digests.push(await requester.client.putBlock(input))
  const { id } = await requester.client.submit({
    purpose: TEST_CONSENT_PURPOSE,
    kind: 'scientific-compute',
    module,
    inputs: digests,
    resources: { fuel: '10000000000', memoryBytes: 64 * 1_048_576, outputBytes: 4096, wallTimeMs: 60_000 },
    f: 0,
    deadlineMs: 300_000,
    minReputation: 0,
  })
  return id
}
