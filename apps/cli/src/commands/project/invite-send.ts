import { stat } from 'node:fs/promises'
import type { Command } from 'commander'
import { EXIT_CODES, usageError } from '../../exit.ts'
import { escapeTerminalText, printResult } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { readCopiedBytes } from '../copied.ts'

export function createInviteSendCommand(): Command {
  return createClientCommand('send')
    .description(
      'send an invitation to volunteers who published that they may be asked; exit code 1 if one does not get it',
    )
    .argument(
      '<to...>',
      "a domain, a volunteer's code (askee://ready/…), or a picture or text file with that code",
    )
    .option('--invitation <id>', 'which invitation, if you have several or it is private')
    .action(async (to: string[], options: ClientOptions & { invitation?: string }) => {
      const sent = await createClient(options).sendInvitation({
        to: await resolveRecipient(to.join(' ')),
        invitation: options.invitation,
      })
      const lines = sent.recipients.map(
        ({ node, problem }) =>
          `${node}: ${problem === null ? 'delivered' : escapeTerminalText(problem.text)}`,
      )
      printResult(options, sent, lines.join('\n'))
      if (sent.recipients.some(({ problem }) => problem !== null)) process.exitCode = EXIT_CODES.failure
    })
}

/** Reads the code from a file, if the argument names one. A misspelled file name must not be looked up as a domain. */
export async function resolveRecipient(to: string): Promise<string> {
  const isFile =
    /^-$|\.(png|jpe?g|txt)$/i.test(to) || (await stat(to).catch(() => undefined))?.isFile() === true
  if (!isFile) return to
  const { readLinkFromFile } = await import('@askee/discovery/pictures')
  const text = readLinkFromFile(await readCopiedBytes(to))
  // Any QR code may contain a web address, and reading one must not contact its host.
  if (/^\s*https?:\/\//i.test(text)) throw usageError(`${to} contains a web address, not a volunteer's code`)
  return text
}
