import type { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { printNote, printResult } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { writeFileArgument } from '../files.ts'
import { collectOptionValues } from '../options.ts'
import { reachWarning } from '../project/invite-reach.ts'
import { type PageOptions, parsePageUrl, preparePageFolder, writeInvitationPage } from './index.ts'

type Options = ClientOptions & PageOptions & { poster?: string }

export function createInvitePageCommand(): Command {
  return createClientCommand('page')
    .description("write an invitation's web page or poster, with your current profile")
    .argument('<id>', 'its id from askee invite list, or a prefix of it')
    .option('--page <directory>', 'write the web page into this folder')
    .option('--url <address>', 'the https address of the page; a server knows its own', parsePageUrl)
    .option('--poster <file>', 'write the poster as one HTML file')
    .option(
      '--installer <place>',
      'file or https address of an installer to offer; repeatable',
      collectOptionValues,
    )
    .option('--no-tab', 'do not offer to help in a browser tab')
    .action(writeFiles)
}

async function writeFiles(prefix: string, options: Options): Promise<void> {
  const { page, url, poster } = options
  if (page === undefined && poster === undefined) throw usageError('name what to write: --page or --poster')
  const client = createClient(options)
  const [invitation, ...others] = (await client.invitations()).filter(({ id }) => id.startsWith(prefix))
  if (invitation === undefined || others.length > 0)
    throw usageError(
      `expected the id of one valid invitation, received ${prefix}. To list them: askee invite list`,
    )
  for (const line of reachWarning(invitation, await client.status())) printNote(line)
  let written = {}
  if (page !== undefined) await preparePageFolder(options)
  if (page !== undefined && url !== undefined)
    written = await writeInvitationPage(invitation, { ...options, page, url })
  if (poster !== undefined) {
    const rendered = await client.invitationPoster(invitation.id, { url })
    await writeFileArgument(poster, rendered.posterHtml)
    written = { ...written, url: rendered.url, poster }
  }
  const lines = Object.entries(written).map(([name, value]) => `${name.padEnd(7)}${value}`)
  printResult(options, written, lines.join('\n'))
}
