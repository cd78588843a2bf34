import type { ParanoidModeView } from '@askee/client'
import { Argument, Command } from 'commander'
import { usageError } from '../../exit.ts'
import { printJson, printToStdout } from '../../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { createClientFromOptions } from '../options.ts'

const SAYS: Readonly<Record<ParanoidModeView['mode'], string>> = {
  normal: 'normal: all conversations are allowed',
  paranoid:
    'paranoid: only critical conversations are allowed, encrypted twice; this node neither requests nor does work',
}

export function createParanoidCommand(): Command {
  return addAgentClientOptions(new Command('paranoid'))
    .description(
      'during an attack: void all keys, stop all conversations that are not critical, and encrypt the rest twice',
    )
    .addArgument(new Argument('[action]', 'without it, show the current mode').choices(['enter', 'leave']))
    .option('--reason <text>', 'what happened')
    .action(
      async (action: 'enter' | 'leave' | undefined, options: AgentClientOptions & { reason?: string }) => {
        const client = createClientFromOptions(options)
        if (action === undefined) return print(await client.mode(), options)
        const { reason } = options
        if (reason === undefined) throw usageError(`say why: askee keys paranoid ${action} --reason <text>`)
        print(await client.paranoid({ action, reason }), options)
      },
    )
}

function print(view: ParanoidModeView, options: AgentClientOptions): void {
  if (options.json === true) printJson(view)
  else printToStdout(SAYS[view.mode])
}
