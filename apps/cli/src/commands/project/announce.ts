import { readFile, writeFile } from 'node:fs/promises'
import {
  type ControlClient,
  type DomainListingView,
  formatExpiry,
  isNearExpiry,
  listFailedLookups,
} from '@askee/client'
import { AskeeError, fileErrorReason, systemClock } from '@askee/core'
import type { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { printHint } from '../../terminal/hints.ts'
import { printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { createMultiaddrParser } from '../options.ts'
import { formatDiscoveryProblems } from '../volunteer/discover.ts'

interface AnnounceOptions extends ClientOptions {
  peer?: readonly string[]
  output?: string
  check?: boolean
}

/** Longest string in a TXT record (RFC 1035, section 3.3). */
const MAX_TXT_STRING_LENGTH = 255

export function createAnnounceCommand(): Command {
  return createClientCommand('announce')
    .description('print what your domain has to publish, so that others find this computer by its name')
    .argument('<domain>', 'your domain, for example example.org')
    .option(
      '--peer <address>',
      'a bootstrap peer or relay for the computers that find you; repeatable',
      createMultiaddrParser('/ip4/192.0.2.1/tcp/4001/p2p/12D3KooW…'),
    )
    .option(
      '--output <file>',
      'write the line for the website into this file, keeping the lines of other computers',
    )
    .option('--check', 'say whether the domain publishes it')
    .action(announce)
}

async function announce(domain: string, options: AnnounceOptions): Promise<void> {
  const client = createClient(options)
  const announcement = await client.announce({ domain, peers: [...(options.peer ?? [])] })
  if (options.check === true) return check(client, announcement, options)
  const hasInbox = announcement.file.line.includes(';inbox=')
  if (options.output !== undefined) await writeLine(options.output, announcement)
  if (options.json === true) return printJson(announcement)
  const { record, file, invitation } = announcement
  printNote('Publish both, or one of them. Only the website confirms that this computer is yours.\n')
  if (options.output === undefined) {
    printNote(`1. On the website, in the file ${file.url}, this line:`)
    printToStdout(file.line, 'verbatim')
  } else printNote(`1. On the website, as ${file.url}, the file ${options.output}, which was just written.`)
  printNote('\n2. In DNS, this record:')
  printToStdout(formatZoneFileLine(record), 'verbatim')
  printHint(
    invitation === null
      ? `\nThis says that your computer may be asked to help. To ask others for help, first invite them: askee invite create --domain ${announcement.domain} --purpose TEXT`
      : `\nThis leads to your invitation ${invitation.slice(0, 8)}. Announce again when it expires or you replace it: askee invite list`,
  )
  if (invitation === null && !hasInbox)
    printHint('To receive invitations, open your inbox and then announce again: askee inbox open')
  printHint(`Then check the result: askee announce ${announcement.domain} --check`)
}

/** Formats a TXT record as a line of a DNS zone file. */
export function formatZoneFileLine({ name, value }: DomainListingView['record']): string {
  const strings = value.match(new RegExp(`.{1,${MAX_TXT_STRING_LENGTH}}`, 'g')) ?? []
  return `${name}. 3600 IN TXT ${strings.map((text) => `"${text}"`).join(' ')}`
}

/** Replaces this node's participation line in the file, and keeps the lines of other nodes. */
async function writeLine(path: string, { node, file }: DomainListingView): Promise<void> {
  try {
    const before = await readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return ''
      throw error
    })
    const others = before.split('\n').filter((line) => line !== '' && !line.includes(`;pubkey=${node};`))
    await writeFile(path, [...others, file.line, ''].join('\n')).catch(async (error: unknown) => {
      // The file is already truncated. On a full disk its old content still fits.
      if (before !== '') await writeFile(path, before)
      throw error
    })
  } catch (error) {
    throw usageError(`cannot write ${path}: ${fileErrorReason(error)}`)
  }
}

async function check(
  client: ControlClient,
  { domain, node, file, invitation }: DomainListingView,
  options: AnnounceOptions,
): Promise<void> {
  const { participants, problems } = await client.discover(domain)
  const own = participants.find((one) => one.node === node)
  for (const line of formatDiscoveryProblems({ problems })) printHint(line)
  const [failed, alsoFailed] = listFailedLookups({ problems })
  if (failed !== undefined && own === undefined) {
    const text = `This computer was not found at ${domain}, but the lookup was incomplete. To see what to publish: askee announce ${domain}`
    throw new AskeeError(alsoFailed?.code ?? 'domain/absent', text)
  }
  if (own === undefined) {
    throw new AskeeError(
      'domain/absent',
      `${domain} does not name this computer yet. Publish what this prints: askee announce ${domain}. A new DNS record can take an hour to appear.`,
    )
  }
  if (!own.confirmed) {
    throw new AskeeError(
      'domain/unconfirmed',
      `${domain} names this computer, but nothing confirms it. The line must be in the file ${file.url}, and any DNS records must name this computer too.`,
    )
  }
  const [published = ''] = own.invitation?.link.split('?') ?? []
  if (!file.line.includes(published) || (own.invitation === null && invitation !== null)) {
    throw new AskeeError(
      'domain/outdated',
      `${domain} names this computer, but not your newest invitation. Publish what this prints: askee announce ${domain}`,
    )
  }
  if (own.inbox !== /;inbox=(\w+)/.exec(file.line)?.[1]) {
    throw new AskeeError(
      'domain/outdated',
      `${domain} names this computer, but you have since opened or closed your inbox. Publish what this prints: askee announce ${domain}`,
    )
  }
  const { MAX_SIGNAL_AGE_MS } = await import('@askee/discovery')
  const validity = { since: own.announced, until: own.announced + MAX_SIGNAL_AGE_MS }
  if (isNearExpiry(validity, systemClock.now()))
    printHint(
      `warning: the published announcement ${formatExpiry(validity.until, systemClock.now())}. Publish what this prints: askee announce ${domain}`,
    )
  if (options.json === true) return printJson(own)
  printToStdout(
    `${domain} names this computer, and its website confirms it. Found: ${own.sources.map((one) => SOURCES[one]).join(', ')}.`,
  )
}

const SOURCES = { dns: 'DNS record', wellknown: 'file on the website' } as const
