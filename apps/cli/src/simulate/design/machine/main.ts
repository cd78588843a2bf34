/**
 * The product's agent with its default rules, on a machine whose user, load and clock follow the parent process's script.
 * It is a separate program, so that the real agent has no switch that blinds it to its user.
 */
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { flushCompileCache } from 'node:module'
import { fileURLToPath } from 'node:url'
import {
  agentPaths,
  DEFAULT_AGENT_INIT,
  type ScriptedActivity,
  startAgent,
  systemEnvironment,
} from '@askee/agent'
import { type Clock, ListenerSet, type NodeId, systemClock, type Timestamp } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import { DEFAULT_RULES } from '@askee/governor/rules'
import { signalsWithoutUser } from '@askee/profile'
import type { Executor, RunningTaskHandle } from '@askee/sandbox'
import { waitForStop } from '../../../commands/agent.ts'
import { printJson } from '../../../terminal/output.ts'
import { createFaultyExecutor } from '../../faults/executor.ts'
import type { MachineCommand, MachineSetup, TaskSample } from './protocol.ts'

const [setup] = (await once(process, 'message')) as [MachineSetup]
let { clockOffset, isInUse } = setup
const clock: Clock = { ...systemClock, now: () => systemClock.now() + clockOffset }
const inputListeners = new ListenerSet<[at: Timestamp]>()
const running = new Set<RunningTaskHandle>()

const scriptedActivity: ScriptedActivity = {
  async read() {
    const now = clock.now()
    const input = isInUse ? now : now - DEFAULT_RULES.awayAfter * MINUTE
    return { ...signalsWithoutUser(now), input, processor: 0, network: 0, memory: 0, battery: 'mains' }
  },
  onInput: inputListeners.add,
  adapters: () => [],
  close() {},
}

function trackTasks(executor: Executor): Executor {
  return {
    ...executor,
    async execute(request) {
      const task = await executor.execute(request)
      running.add(task)
      void task.outcome.then(() => running.delete(task))
      return task
    },
  }
}

function inventResults(executor: Executor): Executor {
  const self = (): NodeId => agent.node
  return createFaultyExecutor(
    executor,
    { kinds: ['liar'], seed: 0 },
    self,
    { steal: async () => undefined },
    () => {},
  )
}

async function execute(command: MachineCommand): Promise<TaskSample> {
  if (command.type === 'set-clock') clockOffset = command.offset
  else if (command.type === 'user-leaves') isInUse = false
  // Only the freezer gets the input, so that the sensors' next reading cannot hide its failure.
  else if (command.type === 'user-returns') inputListeners.emit(clock.now())
  const usages = await Promise.all([...running].map((task) => task.usage()))
  return { tasks: usages.length, cpuTime: usages.reduce((sum, { cpuTime }) => sum + cpuTime, 0) }
}

const paths = agentPaths(setup.directory)
await mkdir(paths.keys, { recursive: true, mode: 0o700 })
await writeFile(paths.rawNodeKey, Buffer.from(setup.nodeKey, 'hex'), { mode: 0o600 })
const agent = await startAgent(
  {
    ...DEFAULT_AGENT_INIT,
    dataDirectory: setup.directory,
    listen: ['/ip4/127.0.0.1/tcp/0'],
    bootstrap: setup.bootstrap,
    network: 'local',
    localDiscovery: 'off',
    signals: 'watch',
    executor: setup.executor,
    inputWatcher: fileURLToPath(new URL('../../../../bin/freezer.js', import.meta.url)),
    logLevel: setup.logLevel,
  },
  { executor: setup.isLiar ? inventResults : trackTasks },
  undefined,
  { ...systemEnvironment, clock, scriptedActivity },
)
flushCompileCache()
process.on('message', async (command: MachineCommand) => {
  process.send?.(await execute(command), undefined, {}, () => undefined)
})
printJson({ node: agent.node, addresses: agent.mesh.addresses(), socket: agent.socket })
await waitForStop(agent.stopRequested, process.stdin)
await agent.stop()
process.exit()
