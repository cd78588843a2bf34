import type { ParanoidModeView } from '@askee/client'
import { Argument, Command } from 'commander'
import { usageError } from '../../exit.ts'
import { printData, printJson } from '../../terminal/output.ts'
import { type AgentOptions, addAgentOptions } from '../consent/options.ts'
import { controlClient } from '../options.ts'

const SAYS: Readonly<Record<ParanoidModeView['mode'], string>> = {
  normal: 'normal: all conversations are allowed',
  paranoid:
    'paranoid: only critical conversations are allowed, encrypted twice; this node neither requests nor does work',
}

export function paranoidCommand(): Command {
  return addAgentOptions(new Command('paranoid'))
    .description(
      'during an attack: void all keys, stop all conversations that are not critical, and encrypt the rest twice',
    )
    .addArgument(new Argument('[action]', 'without it, show the current mode').choices(['enter', 'leave']))
    .option('--reason <text>', 'what happened')
    .action(async (action: 'enter' | 'leave' | undefined, options: AgentOptions & { reason?: string }) => {
      const client = controlClient(options)
      if (action === undefined) return print(await client.mode(), options)
      const { reason } = options
      if (reason === undefined) throw usageError(`say why: askee keys paranoid ${action} --reason <text>`)
      print(await client.paranoid({ action, reason }), options)
    })
}

function print(view: ParanoidModeView, options: AgentOptions): void {
  if (options.json === true) printJson(view)
  else printData(SAYS[view.mode])
}
