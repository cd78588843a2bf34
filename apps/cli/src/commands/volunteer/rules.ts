import { readFile } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import type { RulesView } from '@askee/client'
import type { Command } from 'commander'
import { printHint } from '../../terminal/hints.ts'
import { printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { formatDamage } from '../data/damage.ts'
import { createUnreadableFileError } from '../files.ts'
import { createCommandGroup } from '../options.ts'

export function createRulesCommand(): Command {
  const fileArgument = ['<file>', 'a text file; - reads standard input'] as const
  return createCommandGroup('rules', 'show, set or test when and how hard this computer may work', [
    createClientCommand('show')
      .description('print the rules, as a file that askee rules set takes')
      .action(async (options: ClientOptions) => {
        const client = createClient(options)
        await show(await client.rules(), options)
        const { damage = [] } = await client.state()
        for (const line of formatDamage(damage.filter(({ file }) => file.startsWith('remembered/rule'))))
          printHint(line)
      }),
    createClientCommand('set')
      .description('apply the rules in a file, such as "Mon-Fri: 22:00-6:00" and "battery: 25 %"')
      .argument(...fileArgument)
      .action(async (file: string, options: ClientOptions) => {
        const view = await createClient(options).setRules({ text: await readRulesFile(file) })
        await show(view, options, 'These rules apply now.')
      }),
    createClientCommand('test')
      .description('say what the rules in a file would have done last week; nothing changes')
      .argument(...fileArgument)
      .action(async (file: string, options: ClientOptions) => {
        const view = await createClient(options).testRules({ text: await readRulesFile(file) })
        await show(view, options, 'Nothing was changed. To apply these rules: askee rules set FILE')
      }),
  ])
}

/** Reads a rules file in any common text encoding. `-` reads standard input. */
export async function readRulesFile(file: string): Promise<string> {
  const { decodeRulesFile, isEmptyRulesFile } = await import('@askee/idle/governor/rules')
  try {
    const text = decodeRulesFile(
      new Uint8Array(await (file === '-' ? buffer(process.stdin) : readFile(file))),
    )
    if (isEmptyRulesFile(text))
      printNote(
        'warning: the rules file is empty. It replaces all rules with the defaults for a personal computer.',
      )
    return text
  } catch (error) {
    throw createUnreadableFileError(file, error)
  }
}

async function show(view: RulesView, { json }: ClientOptions, outcome?: string): Promise<void> {
  const { formatRules } = await import('./rules-lines.ts')
  if (json === true) return printJson(view)
  // A rule must stay on one line, but a comment may continue on the next.
  for (const line of formatRules(view)) printToStdout(line, line.startsWith('#') ? 'prose' : 'verbatim')
  if (outcome !== undefined) printHint(outcome)
}
