import { writeFile } from 'node:fs/promises'
import type { InboxView } from '@askee/client'
import { fileErrorReason } from '@askee/core'
import { formatLocalTime } from '@askee/core/text'
import { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { printHint } from '../../terminal/hints.ts'
import {
  escapeTerminalText,
  printJson,
  printNote,
  printResult,
  printToStdout,
  supportsAnsi,
} from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'

export function createInboxCommand(): Command {
  const list = createClientCommand('list')
    .description('list the invitations that wait for your answer, and the blocked senders')
    .action(async (options: ClientOptions) => {
      const inbox = await createClient(options).inbox()
      if (options.json === true) printJson(inbox)
      else printInbox(inbox)
    })
  const open = createClientCommand('open')
    .description('print a QR code with which researchers can send you invitations')
    .option('--png <file>', 'write the code as a picture')
    .action(openInbox)
  const close = createClientCommand('close')
    .description('take no more invitations; your codes and announcements stop working for good')
    .action(async (options: ClientOptions) =>
      printResult(options, await createClient(options).closeInbox(), 'Your inbox is closed.'),
    )
  const block = createClientCommand('block')
    .description('decline an invitation, and take no more from its sender')
    .argument('<invitation>', 'its id, or a prefix of it')
    .action(async (id: string, options: ClientOptions) =>
      printResult(
        options,
        await createClient(options).blockSender(id),
        'The sender is blocked. Consents that you gave it remain.',
      ),
    )
  const unblock = createClientCommand('unblock')
    .description('take invitations from a blocked sender again')
    .argument('<computer>', "the sender's id")
    .action(async (node: string, options: ClientOptions) =>
      printResult(
        options,
        await createClient(options).unblockSender(node),
        'The sender is no longer blocked.',
      ),
    )
  return new Command('inbox')
    .description('let researchers ask you for help, and see who asks')
    .addCommand(list, { isDefault: true })
    .addCommand(open)
    .addCommand(close)
    .addCommand(block)
    .addCommand(unblock)
}

async function openInbox(options: ClientOptions & { png?: string }): Promise<void> {
  const { png } = options
  const { code } = await createClient(options).openInbox()
  const { renderQrPng, renderQrText } = await import('@askee/discovery/pictures')
  if (png !== undefined) {
    await writeFile(png, renderQrPng(code)).catch((error: unknown) => {
      throw usageError(`cannot write ${png}: ${fileErrorReason(error)}`)
    })
  }
  if (options.json === true) return printJson({ code, png })
  if (png !== undefined) printNote(`The code is in ${png}.`)
  else printNote(renderQrText(code, supportsAnsi(process.stderr) ? 'colours' : 'plain'), 'verbatim')
  printHint(
    "Anyone who has this code learns this computer's address, and can send you an invitation. Nothing runs until you agree.\nTo see who asks: askee inbox list\n",
  )
  printToStdout(code)
}

function printInbox({ isOpen, waiting, blocked }: InboxView): void {
  const rows = waiting.map(({ id, name, expires, purpose }) =>
    [id.slice(0, 8), name ?? '(no name)', formatLocalTime(expires), purpose].map(escapeTerminalText),
  )
  printToStdout(
    rows.length === 0
      ? 'No invitation is waiting.'
      : formatTable(['invitation', 'calls itself', 'until', 'purpose'], rows),
  )
  for (const node of blocked) printToStdout(`blocked: ${node}`)
  if (rows.length > 0)
    printHint(
      '\nRead the terms: askee join ID\nDecline: askee consent refuse ID\nDecline, and block the sender: askee inbox block ID',
    )
  if (!isOpen) printHint('Your inbox is closed. To let researchers ask you: askee inbox open')
}
