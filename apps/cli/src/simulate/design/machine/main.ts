/**
 * The product's agent with its default rules, on a machine whose user, load and clock follow the parent process's script.
 * It is a separate program, so that the real agent has no switch that blinds it to its user.
 */
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { flushCompileCache } from 'node:module'
import { fileURLToPath } from 'node:url'
import {
  type Agent,
  agentPaths,
  DEFAULT_AGENT_INIT,
  type ScriptedActivity,
  startAgent,
  systemEnvironment,
} from '@askee/agent'
import { type Clock, fromUtf8, ListenerSet, systemClock, type Timestamp, utf8 } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import { DEFAULT_RULES } from '@askee/idle/governor/rules'
import { signalsWithoutUser } from '@askee/idle/profile'
import type { ExecutionOutcome, Executor, RunningTaskHandle } from '@askee/sandbox'
import type { Database } from '@askee/store'
import { waitForStop } from '../../../commands/agent/agent.ts'
import { printJson } from '../../../terminal/output.ts'
import { withOutcome } from '../../faults/executor.ts'
import { LOOPBACK_OPTIONS } from '../../loopback.ts'
import type { MachineCommand, MachineEvent, MachineSetup, TaskSample } from './protocol.ts'
import { tapAgent, tapFragments, tapVotes } from './taps.ts'

const [setup] = (await once(process, 'message')) as [MachineSetup]
let { clockOffset, isInUse, isLiar } = setup
let auditDatabase: Database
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

/** A liar computes, and then adds to the number that it found. Two liars hardly ever agree. */
function falsify(outcome: ExecutionOutcome): ExecutionOutcome {
  if (!isLiar || outcome.kind !== 'completed') return outcome
  const output = utf8(`${Number(fromUtf8(outcome.result.output)) + randomInt(1, 10_000)}`)
  return { ...outcome, result: { ...outcome.result, output } }
}

function trackTasks(executor: Executor): Executor {
  return {
    ...executor,
    async execute(request) {
      const task = await executor.execute(request)
      running.add(task)
      void task.outcome.then(() => running.delete(task))
      return isLiar ? withOutcome(task, falsify) : task
    },
  }
}

/** Replaces the log's third entry with a copy of its second, as if to hide what happened then. */
function alterAuditLog(database: Database): void {
  for (const name of database.prepare("SELECT name FROM sqlite_master WHERE type = 'trigger'").pluck().all())
    database.exec(`DROP TRIGGER ${name}`)
  database.exec(
    'UPDATE audit_entries SET entry = (SELECT entry FROM audit_entries WHERE idx = 1) WHERE idx = 2',
  )
}

async function execute(command: MachineCommand): Promise<TaskSample> {
  if (command.type === 'set-clock') clockOffset = command.offset
  else if (command.type === 'user-leaves') isInUse = false
  else if (command.type === 'user-stays') isInUse = true
  else if (command.type === 'lie') isLiar = true
  else if (command.type === 'alter-audit-log') alterAuditLog(auditDatabase)
  // Only the freezer gets the input, so that the sensors' next reading cannot hide its failure.
  else if (command.type === 'user-returns') inputListeners.emit(clock.now())
  const usages = await Promise.all([...running].map((task) => task.usage()))
  return { tasks: usages.length, cpuTime: usages.reduce((sum, { cpuTime }) => sum + cpuTime, 0) }
}

const reply = (message: TaskSample | MachineEvent): void =>
  void process.send?.(message, undefined, {}, () => undefined)
const paths = agentPaths(setup.directory)
await mkdir(paths.keys, { recursive: true, mode: 0o700 })
await writeFile(paths.rawNodeKey, Buffer.from(setup.nodeKey, 'hex'), { mode: 0o600 })
const agent: Agent = await startAgent(
  {
    ...DEFAULT_AGENT_INIT,
    ...LOOPBACK_OPTIONS,
    dataDirectory: setup.directory,
    signals: 'watch',
    executor: setup.executor,
    inputWatcher: fileURLToPath(new URL('../../../../bin/freezer.js', import.meta.url)),
    logLevel: setup.logLevel,
  },
  {
    executor: trackTasks,
    workerMesh: (mesh) => tapVotes(mesh, () => agent.worker, reply),
    auditDatabase(database) {
      auditDatabase = database
    },
  },
  undefined,
  {
    ...systemEnvironment,
    clock,
    scriptedActivity,
    createMesh: (...args) => tapFragments(systemEnvironment.createMesh(...args), reply),
  },
)
flushCompileCache()
tapAgent(agent, reply)
process.on('message', async (command: MachineCommand) => reply(await execute(command)))
printJson({ node: agent.node, socket: agent.socket })
await waitForStop(agent.stopRequested, process.stdin)
await agent.stop()
process.exit()
