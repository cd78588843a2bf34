import type { CreditNameView } from '@askee/client'
import { PROJECT_LIMITS } from '@askee/projects/content'
import type { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { escapeTerminalText, printResult } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'

const { creditNameLength } = PROJECT_LIMITS

export function createConsentCreditCommand(): Command {
  return createClientCommand('credit')
    .description(
      'show, choose or withdraw the name under which a project may thank you; a published record cannot be recalled',
    )
    .argument('<consent>', 'the id of a live or ended consent for the project, or a prefix of it')
    .option('--name <name>', `let the project publish this name, of at most ${creditNameLength} characters`)
    .option('--withdraw', 'keep the name out of its future records')
    .action(async (id: string, options: ClientOptions & { name?: string; withdraw?: true }) => {
      const { name = null, withdraw = false } = options
      if (name !== null && withdraw) throw usageError('give --name or --withdraw, not both')
      if (name === '' || (name ?? '').length > creditNameLength)
        throw usageError(`--name needs 1 to ${creditNameLength} characters; --withdraw removes the name`)
      const client = createClient(options)
      const isChange = name !== null || withdraw
      const credit = await (isChange ? client.setCreditName(id, { name }) : client.creditName(id))
      printResult(options, credit, () => formatCreditName(credit, isChange))
    })
}

function formatCreditName({ name, isDelivered }: CreditNameView, isChange: boolean): string {
  // A restored computer does not know what its predecessor chose.
  const unnamed = isChange
    ? 'The project may not thank you by name.'
    : 'This computer gives the project no name. One that you gave on an earlier computer stays until you use --withdraw.'
  return [
    name === null
      ? unnamed
      : `The project may thank you as "${escapeTerminalText(name)}" in the records of its jobs.`,
    'A record that is already published cannot be recalled.',
    ...(isDelivered
      ? []
      : ['The project has not confirmed this: it may be offline.', 'Your agent keeps trying while it runs.']),
  ].join('\n')
}
