import { errorCode } from '@askee/core'
import { Command } from 'commander'
import { isAgentRunning, startInBackground, stopAgent } from '../../background/process.ts'
import { usageError } from '../../exit.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { printNote, printResult } from '../../terminal/output.ts'
import { type ClientOptions, controlSocketIn, createClient, createClientCommand } from '../client.ts'
import { defaultDataDirectory } from '../options.ts'
import { type AgentCommandOptions, addAgentOptions } from './agent.ts'

export function createStartCommand(): Command {
  return addAgentOptions(new Command('start'))
    .description('start the agent in the background; it computes for nobody until you grant a consent')
    .action(start)
}

async function start(options: AgentCommandOptions, command: Command): Promise<void> {
  const client = createClient(options)
  const started = !(await isAgentRunning(client))
  const isSetting = (name: string): boolean =>
    !['data', 'control', 'json'].includes(name) && command.getOptionValueSource(name) === 'cli'
  if (started) await startInBackground(client, options.data, command.parent?.args.slice(1))
  else if (Object.keys(options).some(isSetting))
    throw usageError('Askee is already running, so these options were not applied. End it first: askee stop')
  const { node, addresses, listenProblems = [] } = await client.status()
  for (const problem of listenProblems) printNote(`warning: ${problem}`)
  const text = `Askee ${started ? 'runs in the background' : 'is already running'}.\nTo open its window: askee ui\nTo end it: askee stop`
  const socket = options.control ?? controlSocketIn(options.data)
  printResult(options, { node, addresses, socket, started }, makeCommandsPasteable(text))
}

export function createStopCommand(): Command {
  return createClientCommand('stop')
    .description('stop the agent; consents and jobs continue at its next start')
    .action(stop)
}

async function stop(options: ClientOptions): Promise<void> {
  const data = options.data ?? (options.control === undefined ? defaultDataDirectory() : undefined)
  try {
    await stopAgent(createClient(options), data)
  } catch (error) {
    // Another user's agent is unreachable too, but may be running.
    const { code } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException
    if (errorCode(error) !== 'client/unreachable' || (code !== 'ENOENT' && code !== 'ECONNREFUSED'))
      throw error
    return printResult(options, { stopped: false }, 'Askee is not running.')
  }
  printResult(
    options,
    { stopped: true },
    makeCommandsPasteable('Askee has stopped. To continue: askee start'),
  )
}
