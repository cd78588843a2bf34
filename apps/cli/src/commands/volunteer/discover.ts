import { type DomainLookupResultView, listFailedLookups, type WatchedDomainView } from '@askee/client'
import { shellQuote } from '@askee/core'
import type { Command } from 'commander'
import { EXIT_CODES, usageError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable, printHint } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printResult, printToStdout } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { formatUtcMinute } from '../../terminal/time.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'

interface DiscoverOptions extends ClientOptions {
  watch?: boolean
  forget?: boolean
}

export function createDiscoverCommand(): Command {
  return createClientCommand('discover')
    .description('look up the computers and invitations that a domain publishes')
    .argument('[domain]', 'its name, for example example.org; without one, list the watched domains')
    .option('--watch', 'check it once a day from now on, and keep new invitations for you to read')
    .option('--forget', 'stop watching it')
    .action(async (domain: string | undefined, options: DiscoverOptions) => {
      if (domain === undefined && (options.watch === true || options.forget === true))
        throw usageError('name the domain, for example: askee discover example.org --watch')
      const client = createClient(options)
      if (domain === undefined || options.forget === true) {
        const watched =
          domain === undefined ? await client.watchedDomains() : await client.forgetDomain(domain)
        printResult(options, watched, watchedText)
        return
      }
      const found = await (options.watch === true ? client.watchDomain(domain) : client.discover(domain))
      if (options.json === true) printJson(found)
      else {
        printToStdout(makeCommandsPasteable(formatDiscoveredDomain(found).join('\n')))
        for (const line of formatDiscoveryProblems(found)) printHint(line)
        if (options.watch === true) printHint(watchLine(found))
      }
      if (found.participants.length === 0)
        process.exitCode = found.problems.length === 0 ? EXIT_CODES.notFound : EXIT_CODES.failure
    })
}

function watchLine({ domain, participants }: DomainLookupResultView): string {
  return participants.length === 0
    ? `\n${domain} was not added to the watched domains, because no computer was found.`
    : `\n${domain} is asked once a day from now on. To list new invitations: askee consent list --all\nOpen one by its id: askee join ID`
}

function watchedText(watched: readonly WatchedDomainView[]): string {
  if (watched.length === 0) return 'no domain is watched'
  return formatTable(
    ['domain', 'asked again', 'without answer'],
    watched.map(({ domain, next, misses }) => [domain, formatUtcMinute(next), formatCount(misses, 'time')]),
  )
}

export function formatDiscoveredDomain(found: DomainLookupResultView): string[] {
  const { domain, written, participants } = found
  const failed = listFailedLookups(found)
  const absence =
    failed.length === 0
      ? `${domain} names no computer that takes part in Askee.`
      : `Askee could not look up ${domain}${failed.length === 1 ? ' completely' : ''}, so it is unknown whether it takes part.`
  const inviting = participants.filter(({ invitation }) => invitation !== null)
  const unicode = `In Unicode it reads "${escapeTerminalText(written ?? '')}". Other names can look the same: compare ${domain}.`
  return [
    participants.length === 0 ? absence : `${domain} takes part in Askee.`,
    ...(written === null ? [] : [unicode]),
    ...participants.flatMap((one) => [
      '',
      `Computer ${one.node}`,
      one.confirmed
        ? `  Confirmed: the website of ${domain} names it.`
        : '  NOT CONFIRMED: nothing proves that it belongs to the domain.',
      ...invitationLines(one.invitation, inviting.length === 1 ? domain : undefined),
      ...(one.inbox === undefined ? [] : [`  Send it your invitation: askee invite send ${domain}`]),
      ...one.peers.map((peer) => `  First peer: ${escapeTerminalText(peer)}`),
    ]),
  ]
}

function invitationLines(
  invitation: DomainLookupResultView['participants'][number]['invitation'],
  domain: string | undefined,
): string[] {
  if (invitation === null) return ['  It may be asked to help.']
  const { link, asks } = invitation
  const who =
    asks === null || asks.name === null ? 'It' : `It calls itself "${escapeTerminalText(asks.name)}" and`
  return [
    asks === null
      ? '  It asks for help. The terms come from that computer.'
      : `  ${who} asks for help with: ${escapeTerminalText(asks.purpose)}`,
    `  Read the terms, then agree or decline: askee join ${domain ?? shellQuote(escapeTerminalText(link))}`,
  ]
}

/** Formats each rejected record as one line with its error code. */
export function formatDiscoveryProblems({ problems }: Pick<DomainLookupResultView, 'problems'>): string[] {
  return problems.map(
    ({ source, code, text }) =>
      `${source === 'dns' ? 'DNS' : 'Website'}: ${code}: ${escapeTerminalText(text)}`,
  )
}
