import { existsSync, readdirSync } from 'node:fs'
import { hostname } from 'node:os'
import { systemClock } from '@askee/core'
import { Command } from 'commander'
import { EXIT_CODES, usageError } from '../../exit.ts'
import { normalizePathArguments } from '../../paths.ts'
import { makeCommandsPasteable, withNpxPrefix } from '../../terminal/hints.ts'
import { escapeTerminalText, printNote } from '../../terminal/output.ts'
import { execAskeeCommand } from '../../update/restart.ts'
import { type AgentCommandOptions, createAgentCommand, createStopSignal } from '../agent.ts'
import { toDeviceKeyChoice } from '../device-key.ts'
import { formatResumeInstructions, readRecoveryKey } from './restore.ts'
import { resolveRestoreTarget } from './targets.ts'

interface StandbyOptions {
  keyFile: string
}

export function createStandbyCommand(): Command {
  return new Command('standby')
    .description('wait until the agent of another machine is gone, then take over its node')
    .argument('<place...>', 'folders and nodes where its backups are, then any options of askee agent')
    .requiredOption('--key-file <path>', 'file with the recovery key')
    .allowUnknownOption()
    .action(async (words: string[], { keyFile }: StandbyOptions) => {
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
      // A service manager reruns this command after a takeover, and then it only starts the agent.
      if (!existsSync(options.data) || readdirSync(options.data).length === 0) {
        const lifeline = options.lifeline === true ? process.stdin : undefined
        const signal = createStopSignal(lifeline)
        const { runAsStandby } = await import('@askee/agent')
        const key = await readRecoveryKey({ keyFile, share: [] })
        const restored = await runAsStandby({
          dataDirectory: options.data,
          deviceKey: toDeviceKeyChoice(options, {
            option: '--passphrase-file',
            file: options.passphraseFile,
          }),
          key,
          places: await Promise.all(places.map((name) => resolveRestoreTarget(name, key))),
          name: hostname(),
          signal,
          tell: (news) =>
            printNote(
              withNpxPrefix(`${new Date(systemClock.now()).toISOString()} ${escapeTerminalText(news)}`),
            ),
        }).catch((error: unknown) => {
          if (signal.aborted) process.exit(EXIT_CODES.ok)
          lifeline?.destroy()
          throw error
        })
        for (const problem of restored.problems)
          printNote(withNpxPrefix(`warning: ${escapeTerminalText(problem)}`))
        const { node, at, suspended } = restored
        printNote(`${node} runs here now, as it was at ${new Date(at).toISOString()}`)
        for (const line of formatResumeInstructions(suspended)) printNote(makeCommandsPasteable(line))
      }
      execAskeeCommand(['agent', ...rest])
    })
}
