import type { FleetPolicy } from '@askee/agent/fleet'
import { shellQuote } from '@askee/core'
import { formatLocalTime } from '@askee/core/text'
import type { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { printNpxHint } from '../../terminal/hints.ts'
import {
  escapeTerminalText,
  printJson,
  printNote,
  printResult,
  printToStdout,
} from '../../terminal/output.ts'
import { collectOptionValues, createMultiaddrParser } from '../options.ts'
import { type AuthorityOptions, createAuthoritySubcommand, toAuthorityInit } from '../trust/authority.ts'
import { readRulesFile } from '../volunteer/rules.ts'

interface PolicyOptions extends AuthorityOptions {
  rules?: string | false
  peer?: string[] | false
  invitation?: string[]
  addInvitation?: string[]
  removeInvitation?: string[]
  nobody?: boolean
  show?: boolean
  data?: string
}

type PolicyContent = Omit<FleetPolicy, 'number' | 'at'>
const EMPTY: PolicyContent = { rules: null, invitations: [], peers: [] }

export function createFleetPolicyCommand(): Command {
  const parsePeer = createMultiaddrParser('/dns4/relay.example.org/tcp/4001/p2p/12D3KooW…')
  return createAuthoritySubcommand('policy')
    .description(
      'sign the next policy: a whole one with --invitation or --nobody, otherwise only the named parts change',
    )
    .option('--rules <file>', 'when and how hard the computers work, as for askee rules set')
    .option('--no-rules', 'the computers keep the rules that they have')
    .option(
      '--invitation <link>',
      'the computers work for the project that sent it; any form that askee join takes; repeatable',
      collectOptionValues,
    )
    .option('--add-invitation <link>', 'add an invitation to the policy; repeatable', collectOptionValues)
    .option(
      '--remove-invitation <id>',
      'remove an invitation from the policy; repeatable',
      collectOptionValues,
    )
    .option(
      '--peer <multiaddr>',
      'the computers stay connected to this address, for example of a relay; repeatable',
      (text: string, previous: PolicyOptions['peer']) => parsePeer(text, previous || []),
    )
    .option('--no-peer', 'remove all peers from the policy')
    .option('--nobody', 'the computers work for nobody')
    .option('--show', 'print the current policy, and sign nothing')
    .option('--data <directory>', 'for an invitation given by id: data directory of the agent that opened it')
    .action(runPolicyCommand)
}

async function runPolicyCommand(directory: string, options: PolicyOptions): Promise<void> {
  const { openFleetFolder, publishPolicy } = await import('@askee/agent/fleet')
  const { formatInvitationTerms } = await import('./policy-invitations.ts')
  const current = openFleetFolder(directory).policy()?.policy ?? null
  const content = options.show === true ? (current ?? EMPTY) : await changePolicy(current ?? EMPTY, options)
  for (const link of content.invitations) printNote(`${formatInvitationTerms(link)}\n`)
  if (options.show === true)
    return printResult(
      options,
      current,
      current === null ? 'No policy is signed yet.' : formatPolicy(current).join('\n'),
    )
  const { number } = await publishPolicy(toAuthorityInit(directory, options), content)
  if (options.json === true) return printJson({ number })
  printToStdout(`policy ${number} is signed`)
  printNpxHint(`Computers have it within a minute: askee fleet machines ${shellQuote(directory)}`)
}

async function changePolicy(current: PolicyContent, options: PolicyOptions): Promise<PolicyContent> {
  const { toPolicyLink, withoutDuplicates, withoutInvitation } = await import('./policy-invitations.ts')
  const { rules, peer, nobody, invitation, addInvitation, removeInvitation } = options
  const added = [...(invitation ?? []), ...(addInvitation ?? [])]
  if (nobody === true ? added.length > 0 : (added[0] ?? removeInvitation ?? rules ?? peer) === undefined) {
    throw usageError(
      'say who the computers work for: --invitation LINK for each requester, or --nobody. To change one part: --rules, --peer, --add-invitation or --remove-invitation. To see the current policy: --show',
    )
  }
  const base = nobody === true || invitation !== undefined ? EMPTY : current
  const links = (removeInvitation ?? []).reduce(withoutInvitation, [...base.invitations])
  for (const given of added) links.push(await toPolicyLink(given, current.invitations, options))
  const dropped = [
    ...(rules === undefined && base.rules !== current.rules ? ['rules'] : []),
    ...(peer === undefined && base.peers.length < current.peers.length ? ['peers'] : []),
  ]
  if (dropped.length > 0)
    printNote(
      `warning: this drops the previous policy's ${dropped.join(' and ')}. --add-invitation and --remove-invitation would keep them.`,
    )
  if (links.length === 0 && nobody !== true)
    printNote(
      'warning: this policy has no invitation, so the computers work for nobody. Add one with --add-invitation LINK.',
    )
  return {
    rules: rules === undefined ? base.rules : await readRules(rules),
    invitations: withoutDuplicates(links),
    peers: (peer ?? base.peers) || [],
  }
}

async function readRules(path: string | false): Promise<string | null> {
  if (path === false) return null
  const { parseRulesFile } = await import('@askee/idle/governor/rules')
  const { formatRuleWarnings } = await import('../volunteer/rules-lines.ts')
  const rules = await readRulesFile(path)
  for (const warning of formatRuleWarnings(parseRulesFile(rules))) printNote(warning)
  return rules
}

/** Formats a policy as the command-line options that would recreate it. */
export function formatPolicy({ number, at, rules, invitations, peers }: FleetPolicy): string[] {
  return [
    `policy ${number}, signed ${formatLocalTime(at)}`,
    ...(invitations.length === 0
      ? ['--nobody']
      : invitations.map((link) => `--invitation ${shellQuote(link)}`)),
    ...peers.map((peer) => `--peer ${shellQuote(peer)}`),
    ...(rules === null
      ? []
      : ['--rules, a file with:', ...rules.trimEnd().split('\n').map(escapeTerminalText)]),
  ]
}
