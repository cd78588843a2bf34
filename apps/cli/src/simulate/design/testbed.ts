import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { DesignStepView, SimulatedNodeView } from '@askee/client'
import { AskeeError, type Milliseconds } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'
import type { FleetAgent, SimulatedFleet } from '../fleet.ts'
import type { MachineCommand, MachineEvent, MachineSetup, TaskSample } from './machine/protocol.ts'

const PROGRAM = fileURLToPath(new URL('../../../bin/scripted-agent.js', import.meta.url))
const POLL_INTERVAL: Milliseconds = 200

/** A real agent on a simulated machine. */
export interface Machine extends FleetAgent {
  readonly role: SimulatedNodeView['role']
  /** The machine's letter or number in the report and the picture. */
  readonly label: string
  readonly nodeKey: string
  /** The DHT keys, in hexadecimal, of the fragments that its lookups have found. */
  readonly foundFragments: ReadonlySet<string | undefined>
  isLying: boolean
  isAlive(): boolean
  send(command: MachineCommand): Promise<TaskSample>
  /** Kills the agent without warning. It is not restarted. */
  kill(): Promise<void>
}

/** The machines that are present from the start. */
export interface Participants {
  readonly project: Machine
  /** A second project, which meets the first only through the liar, a volunteer of both. */
  readonly follower: Machine
  /** All volunteers, including the three below. */
  readonly volunteers: readonly Machine[]
  /** The only volunteer whose user is present at the start. */
  readonly laptop: Machine
  readonly liar: Machine
  /** The volunteer whose machine is lost, and whose key is stolen. */
  readonly victim: Machine
}

/** Fails the current step with `problem`, unless the condition holds. */
export function check(condition: unknown, problem: string): asserts condition {
  if (!condition) throw new AskeeError('simulate/design', problem)
}

/** Starts and observes the machines of the design scenario. */
export class Testbed {
  machines: Machine[] = []
  readonly signal: AbortSignal
  /** Describes the observation that the scenario is waiting for. */
  awaited = 'the agents to start'
  /** The names and figures that the current step has found. */
  facts: DesignStepView['facts'] = {}
  /** What the current step could not check. */
  unchecked: DesignStepView['unchecked']
  /** The machine whose core fragment the picture shows. */
  fragmentOwner: Machine | undefined
  observer: { receive(event: MachineEvent): void; refresh(): Promise<void> } | undefined
  readonly #fleet: SimulatedFleet
  readonly #executor: ExecutorPolicy
  #clockOffset: Milliseconds = 0

  constructor(fleet: SimulatedFleet, executor: ExecutorPolicy, signal: AbortSignal) {
    this.#fleet = fleet
    this.#executor = executor
    this.signal = signal
  }

  async launch(role: Machine['role'], label: string, options: Partial<MachineSetup> = {}): Promise<Machine> {
    const setup: Omit<MachineSetup, 'directory'> = {
      nodeKey: randomBytes(32).toString('hex'),
      isLiar: false,
      isInUse: false,
      logLevel: 'error',
      executor: this.#executor,
      clockOffset: this.#clockOffset,
      ...options,
    }
    const { agent, child } = await this.#fleet.launchProgram(PROGRAM, `${role} ${label}`, setup)
    const exited = new Promise<undefined>((resolve) => child.once('exit', () => resolve(undefined)))
    const waiting: ((sample: TaskSample) => void)[] = []
    const foundFragments = new Set<string | undefined>()
    child.on('message', (message: TaskSample | MachineEvent) => {
      if (!('type' in message)) return waiting.shift()?.(message)
      if (message.type === 'message' && message.kind === 'found') foundFragments.add(message.key)
      this.observer?.receive(message)
    })
    const machine: Machine = {
      ...agent,
      role,
      label,
      nodeKey: setup.nodeKey,
      foundFragments,
      isLying: setup.isLiar,
      // Node may report a process's exit before the end of its channel.
      isAlive: () => child.connected && !child.killed,
      send: async (command) => {
        child.send(command, () => undefined)
        const answer = await Promise.race([
          new Promise<TaskSample>((resolve) => waiting.push(resolve)),
          exited,
        ])
        check(answer, `${agent.name} has crashed`)
        return answer
      },
      async kill() {
        child.kill('SIGKILL')
        await exited
      },
    }
    this.machines.push(machine)
    return machine
  }

  /** Sets all clocks forward, as if every machine had slept. */
  async skip(span: Milliseconds): Promise<void> {
    this.#clockOffset += span
    const alive = this.machines.filter((machine) => machine.isAlive())
    await Promise.all(alive.map((machine) => machine.send({ type: 'set-clock', offset: this.#clockOffset })))
  }

  /** Polls until the probe returns a truthy value, and returns it. */
  async waitFor<T>(what: string, probe: () => Promise<T | false | null | undefined>): Promise<T> {
    this.awaited = what
    for (;;) {
      const value = await probe()
      if (value) {
        // Otherwise the picture could miss a brief state.
        await this.observer?.refresh()
        return value
      }
      await sleep(POLL_INTERVAL, undefined, { signal: this.signal })
    }
  }
}
