import { createInterface } from 'node:readline/promises'
import { KEY_CHAIN_PURPOSES, type KeyChainPurpose } from '@askee/client'
import { AskeeError } from '@askee/core'
import { Argument, Command } from 'commander'
import { usageError } from '../../exit.ts'
import { printNote } from '../../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { createClientFromOptions } from '../options.ts'
import { printKeys } from './list.ts'

function useArgument(): Argument {
  return new Argument('[use]', 'only the keys for this use (default: all)').choices([...KEY_CHAIN_PURPOSES])
}

export function createKeysRotateCommand(): Command {
  return addAgentClientOptions(new Command('rotate'))
    .description('make new keys now; the old ones still decrypt messages in transit for 24 hours')
    .addArgument(useArgument())
    .action(async (use: KeyChainPurpose | undefined, options: AgentClientOptions) => {
      const view = await createClientFromOptions(options).rotateKeys(use === undefined ? {} : { uses: [use] })
      printKeys(view, options)
    })
}

export function createEmergencyRotationCommand(): Command {
  return addAgentClientOptions(new Command('emergency'))
    .description('for stolen keys: void them at once, tell the mesh, and make new ones')
    .addArgument(useArgument())
    .requiredOption('--reason <text>', 'what happened; recorded in the audit log of this machine')
    .option('--yes', 'do not ask')
    .action(
      async (
        use: KeyChainPurpose | undefined,
        options: AgentClientOptions & { reason: string; yes?: boolean },
      ) => {
        if (options.yes !== true) await confirm(use)
        const uses = use === undefined ? {} : { uses: [use] }
        printKeys(
          await createClientFromOptions(options).keyEmergency({ ...uses, reason: options.reason }),
          options,
        )
      },
    )
}

async function confirm(use: KeyChainPurpose | undefined): Promise<void> {
  printNote(
    [
      `Every key for ${use ?? KEY_CHAIN_PURPOSES.join(', ')} becomes void at once.`,
      ...(use === 'audit' || use === 'status'
        ? []
        : ['Anything encrypted to these keys and not yet decrypted is lost.']),
      'This cannot be undone.',
    ].join(' '),
  )
  if (!process.stdin.isTTY)
    throw usageError('there is no terminal to ask for confirmation; repeat with --yes')
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  try {
    const answer = await terminal.question('Type yes to void them, anything else to keep them: ')
    if (answer.trim().toLowerCase() !== 'yes') {
      throw new AskeeError('cli/declined', 'declined; every key is as it was')
    }
  } finally {
    terminal.close()
  }
}
