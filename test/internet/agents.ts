import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { createControlClient } from '@askee/client'
import { type RunningAgent, waitForCondition } from '../e2e/mesh.ts'
import { SimulatedInternet } from './internet.ts'

export const ASKEE = fileURLToPath(new URL('../../apps/cli/bin/askee.js', import.meta.url))
const RELAY_PORT = 4001
/** The message that an agent logs after upgrading a relayed connection to a direct one. */
const DIRECT = 'connected directly'

/** Clears the host's proxy settings, because that proxy is unreachable from the simulated internet. */
const NO_PROXIES = { HTTPS_PROXY: '', https_proxy: '', NO_PROXY: '', no_proxy: '' }

/** Runs real agents in a simulated internet. Their control sockets are files, so they are reachable from outside it. */
export class SimulatedInternetAgents {
  readonly net: SimulatedInternet
  readonly #directory = mkdtempSync(join(tmpdir(), 'askee-internet-'))
  readonly #direct = Promise.withResolvers<void>()
  readonly #running = new Map<string, RunningAgent>()

  readonly #environment: Readonly<Record<string, string | undefined>>

  /** @param environment variables added to this process's environment */
  constructor(
    init: ConstructorParameters<typeof SimulatedInternet>[0] = {},
    environment: Readonly<Record<string, string | undefined>> = {},
  ) {
    this.#environment = environment
    this.net = new SimulatedInternet(init)
  }

  /** Starts a relay on a public host. After `stop` it restarts with the same identity. */
  relay(host = 'public1'): Promise<RunningAgent> {
    const listen = ['/ip4/0.0.0.0', '/ip6/::'].flatMap((at) => ['--listen', `${at}/tcp/${RELAY_PORT}`])
    return this.start(host, ['--relay', ...listen])
  }

  /** Starts an agent on a home host, with one relay as its bootstrap peer. */
  home(host: string, relay: RunningAgent, at = '/ip4/20.0.0.1'): Promise<RunningAgent> {
    return this.start(host, ['--bootstrap', `${at}/tcp/${RELAY_PORT}/p2p/${relay.node}`])
  }

  /** Starts an agent on a home host, with the relays on the first two public hosts as bootstrap peers. */
  homeWithTwoRelays(host: string, relays: readonly RunningAgent[]): Promise<RunningAgent> {
    const addresses = relays.map(({ node }, i) => `/ip4/20.0.0.${i + 1}/tcp/${RELAY_PORT}/p2p/${node}`)
    return this.start(
      host,
      addresses.flatMap((address) => ['--bootstrap', address]),
    )
  }

  /** Returns the data directory of the agent on a host. */
  dataOf(host: string): string {
    return join(this.#directory, host)
  }

  /** Resolves when any two agents have upgraded to a direct connection. */
  connectedDirectly(): Promise<void> {
    return this.#direct.promise
  }

  async remove(): Promise<void> {
    await Promise.all([...this.#running.values()].map((agent) => agent.kill()))
    this.net.remove()
    rmSync(this.#directory, { recursive: true, force: true })
  }

  /** Starts an agent on a host, with more options and environment variables. */
  start(
    host: string,
    more: readonly string[],
    environment: NodeJS.ProcessEnv = {},
    main: string = ASKEE,
  ): Promise<RunningAgent> {
    return this.launch(host, [main, 'agent', '--no-mdns', ...more], environment)
  }

  /** Starts an `askee` command that runs an agent. `command` begins with the program's path. */
  async launch(
    host: string,
    command: readonly string[],
    environment: NodeJS.ProcessEnv = {},
  ): Promise<RunningAgent> {
    const [program = '', ...before] = this.net.on(host)
    const args = [
      ...before,
      process.execPath,
      ...command,
      '--data',
      this.dataOf(host),
      '--lifeline',
      '--json',
    ]
    const child = spawn(program, args, {
      stdio: ['pipe', 'pipe', 'pipe'],
      env: { ...process.env, ...NO_PROXIES, ...this.#environment, ...environment },
    })
    createInterface({ input: child.stderr }).on('line', (line) => {
      if (line.includes(DIRECT)) this.#direct.resolve()
      if (process.env.ASKEE_TEST_LOG !== undefined) process.stderr.write(`${host} ${line}\n`)
    })
    const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()))
    for await (const line of createInterface({ input: child.stdout })) {
      const ready = JSON.parse(line) as { node: string; addresses: string[]; socket: string }
      const end = async (signal: NodeJS.Signals): Promise<void> => {
        this.#running.delete(host)
        child.kill(signal)
        await exited
      }
      const running: RunningAgent = {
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
      this.#running.set(host, running)
      return running
    }
    throw new Error(`the agent on ${host} ended before it was ready`)
  }
}

/**
 * Submits one small task and waits for its result.
 * @returns the elapsed seconds
 */
export async function measureTaskRoundTrip(
  requester: RunningAgent,
  module: Uint8Array,
  purpose: string,
  limitSeconds: number,
): Promise<number> {
  const { client } = requester
  const started = performance.now()
  const { id } = await client.submit({
    purpose,
    kind: 'scientific-compute',
    module: await client.putBlock(module),
    inputs: [await client.putBlock(crypto.getRandomValues(new Uint8Array(16)))],
    resources: { fuel: '1000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 10_000 },
    f: 0,
    deadlineMs: 600_000,
    minReputation: 0,
  })
  const isAccepted = async () => (await client.campaign(id)).tasks[0]?.state === 'accepted'
  await waitForCondition('a task computed by the other home', isAccepted, limitSeconds)
  return (performance.now() - started) / 1000
}
