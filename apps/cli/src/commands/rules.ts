import { readFile } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import type { RulesView } from '@askee/client'
import { Command } from 'commander'
import { makeCommandsPasteable } from '../terminal/hints.ts'
import { printJson, printNote, printToStdout } from '../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from './consent/options.ts'
import { createUnreadableFileError } from './files.ts'
import { createClientFromOptions } from './options.ts'

export function createRulesCommand(): Command {
  return new Command('rules')
    .description('show, set or test when and how hard this computer may work')
    .addCommand(
      addAgentClientOptions(new Command('show'))
        .description('print the rules, as a file that askee rules set takes')
        .action(async (options: AgentClientOptions) =>
          show(await createClientFromOptions(options).rules(), options),
        ),
    )
    .addCommand(
      addAgentClientOptions(new Command('set'))
        .description('apply the rules in a file, such as "Mon-Fri: 22:00-6:00" and "battery: 25 %"')
        .argument('<file>', 'a text file; - reads standard input')
        .action(async (file: string, options: AgentClientOptions) =>
          show(
            await createClientFromOptions(options).setRules({ text: await readRulesFile(file) }),
            options,
            'These rules apply now.',
          ),
        ),
    )
    .addCommand(
      addAgentClientOptions(new Command('test'))
        .description('say what the rules in a file would have done last week; nothing changes')
        .argument('<file>', 'a text file; - reads standard input')
        .action(async (file: string, options: AgentClientOptions) =>
          show(
            await createClientFromOptions(options).testRules({ text: await readRulesFile(file) }),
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
    throw createUnreadableFileError(file, error)
  }
}

async function show(view: RulesView, { json }: AgentClientOptions, outcome?: string): Promise<void> {
  const { formatRules } = await import('./rules-lines.ts')
  if (json === true) printJson(view)
  else printToStdout(formatRules(view).join('\n'))
  if (outcome !== undefined && json !== true) printNote(makeCommandsPasteable(outcome))
}
