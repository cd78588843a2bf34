import { readFile } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import type { RulesView } from '@askee/client'
import { Command } from 'commander'
import { makeCommandsPasteable } from '../terminal/hints.ts'
import { printData, printJson, printNote } from '../terminal/output.ts'
import { type AgentOptions, addAgentOptions } from './consent/options.ts'
import { unreadableFileError } from './files.ts'
import { controlClient } from './options.ts'

export function rulesCommand(): Command {
  return new Command('rules')
    .description('show, set or test when and how hard this computer may work')
    .addCommand(
      addAgentOptions(new Command('show'))
        .description('print the rules, as a file that askee rules set takes')
        .action(async (options: AgentOptions) => show(await controlClient(options).rules(), options)),
    )
    .addCommand(
      addAgentOptions(new Command('set'))
        .description('apply the rules in a file, such as "Mon-Fri: 22:00-6:00" and "battery: 25 %"')
        .argument('<file>', 'a text file; - reads standard input')
        .action(async (file: string, options: AgentOptions) =>
          show(
            await controlClient(options).setRules({ text: await readRulesFile(file) }),
            options,
            'These rules apply now.',
          ),
        ),
    )
    .addCommand(
      addAgentOptions(new Command('test'))
        .description('say what the rules in a file would have done last week; nothing changes')
        .argument('<file>', 'a text file; - reads standard input')
        .action(async (file: string, options: AgentOptions) =>
          show(
            await controlClient(options).testRules({ text: await readRulesFile(file) }),
            options,
            'Nothing was changed. To apply these rules: askee rules set FILE',
          ),
        ),
    )
}

/** Reads a rules file in any common text encoding. `-` reads standard input. */
export async function readRulesFile(file: string): Promise<string> {
  const { decodeRulesFile } = await import('@askee/governor/rules')
  try {
    return decodeRulesFile(new Uint8Array(await (file === '-' ? buffer(process.stdin) : readFile(file))))
  } catch (error) {
    throw unreadableFileError(file, error)
  }
}

async function show(view: RulesView, { json }: AgentOptions, outcome?: string): Promise<void> {
  const { formatRules } = await import('./rules-lines.ts')
  if (json === true) printJson(view)
  else printData(formatRules(view).join('\n'))
  if (outcome !== undefined && json !== true) printNote(makeCommandsPasteable(outcome))
}
