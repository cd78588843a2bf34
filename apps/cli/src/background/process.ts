import { spawn } from 'node:child_process'
import { closeSync, existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import {
  AGENT_LOG_FILE,
  type AgentProcess,
  type ControlClient,
  explainDeath,
  findAgentProcess,
  formatKillCommand,
  inspectProcess,
  openAgentLog,
  sendStopSignal,
} from '@askee/client'
import { AskeeError, errorCode, systemClock, systemTimers } from '@askee/core'
import { MINUTE, SECOND } from '@askee/core/units'
import { printHint } from '../terminal/hints.ts'
import { printNote } from '../terminal/output.ts'

const POLL_PERIOD = 100
const TIMEOUT = 2 * MINUTE
/** A longer wait is announced. */
const SILENT_WAIT = 10 * SECOND
const LOG_LINES = 10

/** @throws AskeeError `client/no-answer` */
export async function isAgentRunning(client: ControlClient): Promise<boolean> {
  try {
    await client.status(undefined, 0)
    return true
  } catch (error) {
    if (errorCode(error) === 'client/no-answer') throw error
    return errorCode(error) !== 'client/unreachable'
  }
}

/** Like {@link isAgentRunning}, but first waits for an agent that is starting or stopping. @throws AskeeError `cli/timeout` */
export async function isAgentRunningOnceSettled(client: ControlClient, data: string): Promise<boolean> {
  if (await isAgentRunning(client)) return true
  const isChanging = (agent?: AgentProcess): boolean =>
    agent?.isVerified === true && (agent.state === 'starting' || agent.state === 'stopping')
  const agent = findAgentProcess(data)
  // It may have become ready just now.
  if (agent?.state === 'running') return isAgentRunning(client)
  if (agent === undefined || !isChanging(agent)) return false
  const text = `the agent (process ${agent.pid}) is still ${agent.state}`
  const hasSettled = async () => !isChanging(findAgentProcess(data)) || (await isAgentRunning(client))
  if (!(await waitUntil(hasSettled, () => explainWait(text, data), 0)))
    throw new AskeeError('cli/timeout', text)
  return isAgentRunning(client)
}

/**
 * Starts an agent that outlives this process and its terminal, and waits until it answers. It applies its saved options.
 * @param options further options of `askee agent`
 * @throws AskeeError `cli/not-started` or `cli/timeout`, with the end of the log
 */
export async function startInBackground(
  client: ControlClient,
  data: string,
  options: readonly string[] = [],
): Promise<void> {
  const last = findAgentProcess(data)
  if (last?.state === 'dead') printNote(explainDeath(last, data))
  if (existsSync(join(data, 'server/settings.json')))
    printHint('warning: the server’s settings apply only if you start it with: askee serve')
  const log = openAgentLog(data)
  // With these variables, the agent would exit together with its parent.
  const { npm_lifecycle_event: _npm, ASKEE_ENDS_WITH_STARTER: _older, ...env } = process.env
  const args = ['agent', ...options, '--data', resolve(data)]
  const child = spawn(process.execPath, ['--disable-sigusr1', process.argv[1] ?? '', ...args], {
    // The current folder could not be deleted or unmounted while the agent runs, but options may name files in it.
    cwd: options.length === 0 ? resolve(data, '..') : undefined,
    detached: true,
    windowsHide: true,
    stdio: ['ignore', 'ignore', log.descriptor],
    env,
  })
  closeSync(log.descriptor)
  child.unref()
  let failure: string | undefined
  child.once('error', ({ message }) => (failure = message))
  child.once('exit', (code, signal) => (failure = signal ?? `exit code ${code}`))
  const starting = `the agent (process ${child.pid}) is still starting`
  const hasSettled = async () => failure !== undefined || (await isAgentRunning(client))
  await waitUntil(hasSettled, () => explainWait(starting, data))
  // The child also fails if another command has just started an agent.
  if (await (failure === undefined ? isAgentRunning(client) : isAgentRunningOnceSettled(client, data)))
    return warnOfLogout()
  const lines = log.readTail().slice(-LOG_LINES).join('\n')
  throw failure === undefined
    ? new AskeeError('cli/timeout', `${starting}. ${join(data, AGENT_LOG_FILE)} ends with:\n${lines}`)
    : new AskeeError(
        'cli/not-started',
        `the agent did not start (${failure}):\n${lines.replace(/^askee: /m, '')}`,
      )
}

/** Windows' ssh server ends all processes of a session, even detached ones. */
export function warnOfLogout(platform = process.platform, env = process.env): void {
  if (platform !== 'win32' || (env.SSH_CONNECTION ?? env.SSH_CLIENT) === undefined) return
  printNote(
    'warning: Windows ends the agent when this ssh session closes.\nTo keep it running, log in at the desktop and open the Askee app.',
  )
}

/** Continues an agent that is suspended, so that it can stop in order. */
export function continueAgent(agent: AgentProcess | undefined): void {
  if (agent?.state !== 'suspended' || !agent.isVerified) return
  printNote(`The agent (process ${agent.pid}) is suspended. Continuing it, so that it can stop.`)
  // Ctrl-Z suspends the whole process group, which includes the agent's helpers.
  const { group = 0 } = inspectProcess(agent.pid) ?? {}
  const isJob = group > 1 && group !== inspectProcess(process.pid)?.group
  process.kill(isJob ? -group : agent.pid, 'SIGCONT')
}

/**
 * Stops an agent, and waits until another can start.
 * @param data its data directory, if that is known. The agent releases it some time after closing its socket
 * @throws AskeeError `cli/timeout`, or `client/unreachable` if there is no agent
 */
export async function stopAgent(client: ControlClient, data: string | undefined): Promise<void> {
  const find = (): AgentProcess | undefined => (data === undefined ? undefined : findAgentProcess(data))
  const agent = find()
  let pid = agent?.isVerified ? agent.pid : undefined
  await client.stop().catch(async (error: unknown) => {
    const found = find()
    if (errorCode(error) !== 'client/unreachable' || data === undefined || found === undefined) throw error
    // It has no socket yet, or no more.
    if (await sendStopSignal(found, data)) pid = found.pid
    else throw process.platform === 'win32' && find()?.state === 'starting' ? notStoppedError(found) : error
  })
  const hasStopped = async (): Promise<boolean> => {
    const found = find()
    if (pid !== undefined) return found?.pid !== pid || found.state === 'dead'
    const { isDataDirectoryLocked } = await import('@askee/agent')
    return !(await isAgentRunning(client)) && (data === undefined || !isDataDirectoryLocked(data))
  }
  if (await waitUntil(hasStopped, async () => 'Waiting: the agent saves its tasks and closes its data.'))
    return
  const remedy = pid === undefined ? '' : `. To end it at once: ${formatKillCommand(pid)}`
  throw new AskeeError('cli/timeout', `the agent is still stopping${remedy}`)
}

/** The agent may have crashed, and another program may have its id. */
function notStoppedError({ pid }: AgentProcess): AskeeError {
  const text = `process ${pid} was recorded as a starting agent, but cannot be asked to stop.\nIf the Task Manager lists it as Node.js, end it with: ${formatKillCommand(pid)}`
  return new AskeeError('client/unreachable', text)
}

async function explainWait(state: string, data: string): Promise<string> {
  if (!existsSync(join(data, 'unsure'))) return `Waiting: ${state}.`
  return (await import('@askee/agent')).waitingForLeaseError(data).message
}

/** Returns whether `condition` came true in time. Prints the explanation after `silence`, and whenever it changes. */
async function waitUntil(
  condition: () => Promise<boolean>,
  explain: () => Promise<string>,
  silence = SILENT_WAIT,
): Promise<boolean> {
  const start = systemClock.monotonic()
  let printed = ''
  for (let waited = 0; waited < TIMEOUT; waited = systemClock.monotonic() - start) {
    if (await condition()) return true
    const text = waited < silence ? '' : await explain()
    if (text !== printed) printHint(text)
    printed = text
    await systemTimers.sleep(POLL_PERIOD)
  }
  return false
}
