import { existsSync, readdirSync } from 'node:fs'
import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { shellQuote, systemClock } from '@askee/core'
import type { Identity } from '@askee/keys'
import { Command } from 'commander'
import { actAsOwner, maintainAsOwner } from '../../background/owner.ts'
import { reopenPrivateState } from '../../background/private-state.ts'
import { EXIT_CODES, usageError } from '../../exit.ts'
import { normalizePathArguments } from '../../paths.ts'
import { formatCount } from '../../terminal/count.ts'
import { extractAgentOptions, printHint, printNpxHint, TOKEN_OPTIONS } from '../../terminal/hints.ts'
import {
  escapeTerminalText,
  type JsonOption,
  printJson,
  printNote,
  printToStdout,
} from '../../terminal/output.ts'
import { execAskeeCommand } from '../../update/restart.ts'
import { type AgentCommandOptions, createAgentCommand, createStopSignal } from '../agent/agent.ts'
import {
  addDeviceKeyOptions,
  DEVICE_PASSPHRASE_OPTION,
  type DeviceKeyOptions,
  toDeviceKeyChoice,
} from '../agent/device-key.ts'
import { askForSecret, readSecretFile } from '../copied.ts'
import { recoverRootFromShares } from '../keys/shares.ts'
import { collectOptionValues, defaultDataDirectory, JSON_OPTION } from '../options.ts'

/** Maximum number of suspended consents that are listed individually. */
const MAX_LISTED = 8
/** The number of letters and digits in a recovery key. */
const KEY_LENGTH = 60

interface RestoreOptions extends DeviceKeyOptions, JsonOption {
  data: string
  keyFile?: string
  share: string[]
}

export function createRecoveryRestoreCommand(): Command {
  return addDeviceKeyOptions(new Command('restore'))
    .description('bring back the agent of a lost computer from its newest backup')
    .argument(
      '<place...>',
      'folders and addresses of computers with its backups; data missing in one place may come from another',
    )
    .option('--key-file <path>', 'file with the recovery key; without it you are asked to type it')
    .option(
      '--share <file>',
      'a share of the key, instead of the key itself; repeat for each share needed',
      collectOptionValues,
      [],
    )
    .option('--data <directory>', 'a new or empty data directory', defaultDataDirectory())
    .option(...DEVICE_PASSPHRASE_OPTION)
    .option(...JSON_OPTION)
    .action(async (names: string[], options: RestoreOptions) => {
      process.umask(0o077)
      const deviceKey = toDeviceKeyChoice(options, '--device-passphrase-file')
      // The command may start again, which must not happen after the key was typed.
      reopenPrivateState(options.data)
      const key = await readRecoveryKey(options.keyFile, options.share)
      await maintainAsOwner(options.data, { ...options, keyFile: undefined })
      const { restoreNode } = await import('@askee/agent')
      const places = [...new Set(await Promise.all(names.map((name) => resolveRestoreTarget(name, key))))]
      const restored = await restoreNode({ dataDirectory: options.data, deviceKey, key, places })
      if (options.json === true) return printJson({ ...restored, data: options.data })
      for (const problem of restored.problems) printNpxHint(`warning: ${escapeTerminalText(problem)}`)
      const { node, at, suspended } = restored
      printToStdout(`${node} is back in ${options.data}, as it was at ${new Date(at).toISOString()}`)
      for (const line of formatResumeInstructions(suspended)) printHint(line)
      const unlock = extractAgentOptions(process.argv, TOKEN_OPTIONS)
      const file = options.devicePassphraseFile
      const passphrase = file === undefined ? '' : ` --passphrase-file ${shellQuote(file)}`
      printNpxHint(
        `Never run it on two computers. If the old one still works, stop its agent first. Then: askee agent --data ${shellQuote(options.data)}${unlock}${passphrase}`,
      )
    })
}

/** The lines that tell the user which consents to resume after a restore. */
export function formatResumeInstructions(ids: readonly string[]): string[] {
  if (ids.length === 0) return []
  return [
    `${formatCount(ids.length, 'consent is', 'consents are')} suspended, because you may have revoked one since. Once the agent runs, resume those that you still want:`,
    ...ids.slice(0, MAX_LISTED).map((id) => `  askee consent resume ${id.slice(0, 8)}`),
    ...(ids.length > MAX_LISTED ? ['  and those that askee consent list shows'] : []),
  ]
}

/** Resolves the argument that names a backup target. For a folder, returns the subfolder with the backups of `key`. */
async function resolveRestoreTarget(name: string, key: Identity): Promise<string> {
  const { locateBackupFolder, getTargetNodeId } = await import('@askee/recovery')
  return getTargetNodeId(name) === undefined ? locateBackupFolder(resolve(name), key.id) : name
}

async function readRecoveryKey(keyFile?: string, share: string[] = []): Promise<Identity> {
  if (share.length > 0) return (await recoverRootFromShares({ share }, 'recovery')).root
  const { decodePaperKey } = await import('@askee/keys')
  if (keyFile !== undefined) return decodePaperKey(await readSecretFile(keyFile))
  if (!process.stdin.isTTY)
    throw usageError('there is no terminal to ask for the key; give --key-file or --share')
  const key = await askForSecret('Recovery key: ', KEY_LENGTH)
  if (key === '') throw usageError('no recovery key was entered; nothing was restored')
  return decodePaperKey(key)
}

export function createStandbyCommand(): Command {
  return new Command('standby')
    .description('wait until the agent of another computer is gone, then take its place')
    .argument('<place...>', 'folders and computers where its backups are, then any options of askee agent')
    .requiredOption('--key-file <path>', 'file with the recovery key')
    .allowUnknownOption()
    .action(async (words: string[], { keyFile }: { keyFile: string }) => {
      process.umask(0o077)
      // Split at the first option, because an address can be a backup target or an option's value.
      const end = words.findIndex((word) => word.startsWith('-'))
      const places = end === -1 ? words : words.slice(0, end)
      const rest = words.slice(places.length)
      const agent = createAgentCommand()
      const [stray] = Object.values(agent.parseOptions(rest)).flat()
      if (places.length === 0 || stray !== undefined) {
        throw usageError(`expected places and then options of the agent, received ${stray ?? rest[0]}`)
      }
      normalizePathArguments(agent)
      const options = agent.opts<AgentCommandOptions>()
      await actAsOwner(options.data, { ...options, keyFile })
      // A service manager reruns this command after a takeover, and then it only starts the agent.
      if (!existsSync(options.data) || readdirSync(options.data).length === 0) {
        const lifeline = options.lifeline === true ? process.stdin : undefined
        const signal = createStopSignal(lifeline)
        const { runAsStandby } = await import('@askee/agent')
        const key = await readRecoveryKey(keyFile)
        const restored = await runAsStandby({
          dataDirectory: options.data,
          deviceKey: toDeviceKeyChoice(options, '--passphrase-file'),
          key,
          places: await Promise.all(places.map((name) => resolveRestoreTarget(name, key))),
          name: hostname(),
          signal,
          tell: (news) =>
            printNpxHint(`${new Date(systemClock.now()).toISOString()} ${escapeTerminalText(news)}`),
        }).catch((error: unknown) => {
          if (signal.aborted) process.exit(EXIT_CODES.ok)
          lifeline?.destroy()
          throw error
        })
        for (const problem of restored.problems) printNpxHint(`warning: ${escapeTerminalText(problem)}`)
        const { node, at, suspended } = restored
        printNote(`${node} runs here now, as it was at ${new Date(at).toISOString()}`)
        for (const line of formatResumeInstructions(suspended)) printHint(line)
      }
      execAskeeCommand(['agent', ...rest])
    })
}
