import { spawn } from 'node:child_process'
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { ControlClient } from '@askee/client'
import { AskeeError, errorCode, systemClock, systemTimers } from '@askee/core'
import { MINUTE } from '@askee/core/units'

const POLL_PERIOD = 100
const TIMEOUT = 2 * MINUTE
const LOG_LINES = 10

export async function isAgentRunning(client: ControlClient): Promise<boolean> {
  try {
    await client.status()
    return true
  } catch (error) {
    return errorCode(error) !== 'client/unreachable'
  }
}

/**
 * Starts an agent that outlives this process and its terminal, and waits until it answers. Its messages replace `agent.log`.
 * @param options further options of `askee agent`
 * @throws AskeeError `cli/not-started` or `cli/timeout`, with the end of the log
 */
export async function startInBackground(
  client: ControlClient,
  data: string,
  options: readonly string[] = [],
): Promise<void> {
  mkdirSync(data, { recursive: true, mode: 0o700 })
  const path = join(data, 'agent.log')
  const log = openSync(path, 'w', 0o600)
  // With these variables, the agent would exit together with its parent.
  const { npm_lifecycle_event: _npm, ASKEE_ENDS_WITH_STARTER: _older, ...env } = process.env
  const args = ['agent', '--log-level', 'warn', ...options, '--data', resolve(data)]
  const child = spawn(process.execPath, ['--disable-sigusr1', process.argv[1] ?? '', ...args], {
    // The current folder could not be deleted or unmounted while the agent runs, but options may name files in it.
    cwd: options.length === 0 ? resolve(data, '..') : undefined,
    detached: true,
    windowsHide: true,
    stdio: ['ignore', 'ignore', log],
    env,
  })
  closeSync(log)
  child.unref()
  let failure: string | undefined
  child.once('error', ({ message }) => (failure = message))
  child.once('exit', (code, signal) => (failure = signal ?? `exit code ${code}`))
  await waitUntil(async () => failure !== undefined || (await isAgentRunning(client)))
  if (await isAgentRunning(client)) return
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n').slice(-LOG_LINES).join('\n')
  throw failure === undefined
    ? new AskeeError(
        'cli/timeout',
        `the agent (process ${child.pid}) is still starting. ${path} ends with:\n${lines}`,
      )
    : new AskeeError(
        'cli/not-started',
        `the agent did not start (${failure}):\n${lines.replace(/^askee: /m, '')}`,
      )
}

/**
 * Stops an agent, and waits until another can start.
 * @param data its data directory, if that is known. The agent releases it some time after closing its socket
 * @throws AskeeError `cli/timeout`
 */
export async function stopAgent(client: ControlClient, data: string | undefined): Promise<void> {
  await client.stop()
  const { isDataDirectoryLocked } = await import('@askee/agent')
  const hasStopped = async () =>
    !(await isAgentRunning(client)) && (data === undefined || !isDataDirectoryLocked(data))
  if (!(await waitUntil(hasStopped))) throw new AskeeError('cli/timeout', 'the agent is still stopping')
}

async function waitUntil(condition: () => Promise<boolean>): Promise<boolean> {
  const deadline = systemClock.monotonic() + TIMEOUT
  for (; systemClock.monotonic() < deadline; await systemTimers.sleep(POLL_PERIOD))
    if (await condition()) return true
  return false
}
