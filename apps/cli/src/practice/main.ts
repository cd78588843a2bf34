/**
 * Runs the practice project and a temporary volunteer on loopback, until the parent disconnects. The user's own agent takes no
 * part, so its log, peers and reputation keep no trace, and its other projects keep their rules.
 */
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  type Agent,
  type AgentInit,
  DEFAULT_AGENT_INIT,
  type PracticeReport,
  type PracticeSetup,
  type ScriptedActivity,
  startAgent,
  systemEnvironment,
} from '@askee/agent'
import { createControlClient } from '@askee/client'
import { errorText, systemClock, systemTimers } from '@askee/core'
import { signalsWithoutUser } from '@askee/idle/profile'
import { runPractice } from '@askee/simulator/scenarios/practice'
import { LOOPBACK_OPTIONS } from '../simulate/loopback.ts'

const stopped = Promise.race(['disconnect', 'SIGINT', 'SIGTERM', 'SIGHUP'].map((name) => once(process, name)))
const [setup] = (await once(process, 'message')) as [PracticeSetup]
const report = (message: PracticeReport): Promise<unknown> =>
  new Promise((resolve) => process.send?.(message, undefined, {}, resolve))

/** Each further message is input in the window. */
const windowActivity: ScriptedActivity = {
  read: async () => signalsWithoutUser(systemClock.now()),
  onInput: (listener) => void process.on('message', () => listener(systemClock.now())),
  adapters: () => [],
  close() {},
}

const agents: Agent[] = []
async function launch(name: string, signals: AgentInit['signals']): Promise<string> {
  const init: AgentInit = {
    ...DEFAULT_AGENT_INIT,
    ...LOOPBACK_OPTIONS,
    dataDirectory: join(setup.directory, name),
    // The path is no longer than that of the parent's socket, so it is within the system's limit.
    controlSocket: join(setup.directory, name.charAt(0)),
    signals,
    executor: setup.executor,
    inputWatcher: fileURLToPath(new URL('../../bin/freezer.js', import.meta.url)),
    logLevel: 'silent',
  }
  const environment = {
    ...systemEnvironment,
    ...(setup.input === 'window' && { scriptedActivity: windowActivity }),
  }
  const agent = await startAgent(init, {}, undefined, environment)
  agents.push(agent)
  return agent.socket
}

try {
  const project = createControlClient(await launch('project', 'none'))
  const socket = await launch('volunteer', 'watch')
  const running = runPractice(
    {
      project,
      volunteer: createControlClient(socket),
      timers: systemTimers,
      onChange: (view, tile) => void report({ view, socket, tile }),
    },
    setup,
  )
  await Promise.race([stopped, running.then(() => stopped)])
} catch (error) {
  await report({ error: errorText(error) })
}
await Promise.allSettled(agents.map((agent) => agent.stop()))
// The parent does this too, unless it was killed.
await rm(setup.directory, { recursive: true, force: true }).finally(() => process.exit())
