import { dirname } from 'node:path'
import { type ControlClient, explainAbsence, explainDeath, findAgentProcess } from '@askee/client'
import { AskeeError, errorCode, orUndefined } from '@askee/core'
import { Command } from 'commander'
import { actAsOwner } from '../../background/owner.ts'
import {
  continueAgent,
  isAgentRunningOnceSettled,
  startInBackground,
  stopAgent,
} from '../../background/process.ts'
import {
  formatOptions,
  isSavable,
  KEY_OPTIONS,
  listOptions,
  type OptionWords,
  optionName,
  readSavedOptions,
  saveOptions,
} from '../../background/saved-options.ts'
import { usageError } from '../../exit.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { printNote, printResult } from '../../terminal/output.ts'
import { type ClientOptions, controlSocketIn, createClient, createClientCommand } from '../client.ts'
import { collectOptionValues, defaultDataDirectory } from '../options.ts'
import { type AgentCommandOptions, addAgentOptions } from './agent.ts'

interface StartOptions extends AgentCommandOptions {
  reset?: boolean
  unset?: string[]
}

export function createStartCommand(): Command {
  return addAgentOptions(new Command('start'))
    .description(
      'start the agent in the background, and save its options; it computes for nobody until you grant a consent',
    )
    .option('--unset <name>', 'forget a saved option, such as unattended; repeatable', collectOptionValues)
    .option('--reset', 'forget all saved options, except those of the device key')
    .action(start)
}

async function start(options: StartOptions, command: Command): Promise<void> {
  const client = createClient(options)
  const started = !(await isAgentRunningOnceSettled(client, options.data))
  const isSetting = (name: string): boolean =>
    !['data', 'control', 'json'].includes(name) && command.getOptionValueSource(name) === 'cli'
  if (started) await startWithOptions(client, options, command)
  else if (Object.keys(options).some(isSetting))
    throw usageError('Askee is already running, so these options were not applied. End it first: askee stop')
  const { node, addresses, listenProblems, options: words = [] } = await client.status()
  for (const problem of listenProblems) printNote(`warning: ${problem}`)
  const state = `Askee ${started ? 'runs in the background' : 'is already running'}`
  const hints = [
    ...(started && words.length > 0
      ? ['They apply to every start, until you use --unset NAME or --reset.']
      : []),
    'To open its window: askee ui',
    'To end it: askee stop',
  ]
  const text = [
    words.length === 0 ? `${state}.` : `${state}, with these options:`,
    ...formatOptions(words).map((option) => `  ${option}`),
    makeCommandsPasteable(hints.join('\n')),
  ]
  const socket = options.control ?? controlSocketIn(options.data)
  printResult(options, { node, addresses, socket, started, options: words }, text.join('\n'))
}

/** Saves the changed options and starts the agent. If it fails, the earlier options are restored. */
async function startWithOptions(
  client: ControlClient,
  options: StartOptions,
  command: Command,
): Promise<void> {
  const { data, control, fleetCodeFile, reset } = options
  // It is suspended, or has another socket.
  if (findAgentProcess(data)?.isVerified) throw new AskeeError('store/in-use', explainAbsence(data))
  const unset = (options.unset ?? []).map((name) => resolveOptionName(command, name))
  await actAsOwner(data, options)
  const before = reset === true ? orUndefined(() => readSavedOptions(data)) : readSavedOptions(data)
  const after = mergeOptions(before ?? [], listOptions(command, 'cli'), unset, reset === true)
  await saveOptions(data, after)
  const once = [
    ...(control === undefined ? [] : ['--control', control]),
    ...(fleetCodeFile === undefined ? [] : ['--fleet-code-file', fleetCodeFile]),
  ]
  await startInBackground(client, data, once).catch(async (error: unknown) => {
    const isChanged = before !== undefined && before.join('\n') !== after.join('\n')
    if (errorCode(error) === 'cli/not-started' && isChanged) {
      await saveOptions(data, before)
      printNote('The changes to the options were not saved.')
    }
    throw error
  })
}

/** An option that is given again replaces all of its saved values. */
function mergeOptions(
  saved: OptionWords,
  given: OptionWords,
  unset: readonly string[],
  isReset: boolean,
): string[] {
  const dropped = new Set([...unset, ...given.map(optionName)])
  const isKept = (name: string): boolean => !dropped.has(name) && (!isReset || KEY_OPTIONS.includes(name))
  return [...saved.filter((word) => isKept(optionName(word))), ...given]
}

/** Accepts `no-mdns`, `--no-mdns` and `mdns`. */
function resolveOptionName(command: Command, typed: string): string {
  const names = command.options.filter(isSavable).map((option) => option.name())
  const found = names.find((name) => [name, `--${name}`, name.replace(/^no-/, '')].includes(typed))
  if (found !== undefined) return found
  throw usageError(`--unset ${typed}: expected one of ${names.join(', ')}`)
}

export function createStopCommand(): Command {
  return createClientCommand('stop')
    .description('stop the agent; consents and jobs continue at its next start')
    .action(stop)
}

async function stop(options: ClientOptions): Promise<void> {
  const { control } = options
  const data = options.data ?? (control === undefined ? defaultDataDirectory() : undefined)
  const agent = findAgentProcess(data ?? dirname(control ?? ''))
  continueAgent(agent)
  const client = createClient(options)
  const status = await client.status(undefined, 0).catch((error: unknown) => {
    if (errorCode(error) === 'client/no-answer') throw error
  })
  try {
    await stopAgent(client, data)
  } catch (error) {
    // Another user's agent is unreachable too, but may be running.
    const { code } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException
    if (errorCode(error) !== 'client/unreachable' || (code !== 'ENOENT' && code !== 'ECONNREFUSED'))
      throw error
    if (agent?.state === 'dead' && data !== undefined) printNote(explainDeath(agent, data))
    return printResult(options, { stopped: false }, 'Askee is not running.')
  }
  const advice = agent?.command === 'serve' ? 'To continue: askee serve' : adviseStart(status?.options, data)
  printResult(options, { stopped: true }, makeCommandsPasteable(`Askee has stopped. ${advice}`))
}

/** Names the command that brings the agent back with the same options, which `askee agent` does not save. */
function adviseStart(used: OptionWords | undefined, data: string | undefined): string {
  if (used === undefined) return 'To continue, add any options that were not saved to: askee start'
  const saved = (data === undefined ? undefined : orUndefined(() => readSavedOptions(data))) ?? []
  const unsaved = new Set(used.filter((word) => !saved.includes(word)).map(optionName))
  const words = used.filter((word) => unsaved.has(optionName(word)))
  return ['To continue: askee start', ...formatOptions(words)].join(' ')
}
