import type { FleetMachine, FleetPolicy } from '@askee/agent/fleet'
import { createLogger, shellQuote } from '@askee/core'
import { Command, InvalidArgumentError } from 'commander'
import { usageError } from '../../exit.ts'
import { extractKeyUnlockOptions, printNpxHint } from '../../terminal/hints.ts'
import {
  escapeTerminalText,
  ignoreStdoutFailures,
  type JsonOption,
  printJson,
  printNote,
  printResult,
  printToStdout,
} from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { formatLocalTime } from '../../terminal/time.ts'
import { waitForStop } from '../agent.ts'
import { type AuthorityOptions, createAuthoritySubcommand, toAuthorityInit } from '../authority.ts'
import {
  collectOptionValues,
  createCommandGroup,
  createIntegerParser,
  createMultiaddrParser,
  JSON_OPTION,
} from '../options.ts'
import { readRulesFile } from '../rules.ts'
import {
  createFleetJoinCommand,
  createFleetLeaveCommand,
  createFleetShowCommand,
  createFleetSyncCommand,
} from './machine.ts'

export function fleetCommand(): Command {
  const description = 'manage many machines of one organisation: one policy says when they work, and for whom'
  return createCommandGroup('fleet', description, [
    createFleetInitCommand(),
    createFleetServeCommand(),
    createJoinCodeCommand(),
    createFleetPolicyCommand(),
    createFleetMachinesCommand(),
    createFleetRemoveCommand(),
    createChangeAddressCommand(),
    createFleetJoinCommand(),
    createFleetShowCommand(),
    createFleetSyncCommand(),
    createFleetLeaveCommand(),
  ])
}

const DEFAULT_PORT = 7443

interface PolicyOptions extends AuthorityOptions {
  rules?: string
  invitation?: string[]
  peer?: string[]
  nobody?: boolean
  show?: boolean
}

function createFleetInitCommand(): Command {
  return createAuthoritySubcommand('init')
    .description('make a fleet: a folder with its certificate authority and its key')
    .requiredOption('--name <text>', 'name of the organisation, at most 40 characters')
    .requiredOption('--at <host:port>', 'where machines reach this service', hostAndPort)
    .action(async (directory: string, options: AuthorityOptions & { name: string; at: string }) => {
      const { initFleet } = await import('@askee/agent/fleet')
      const { name, at } = options
      await initFleet({ ...toAuthorityInit(directory, options), name, at })
      if (options.json === true) return printJson({ directory, name, at })
      const folder = shellQuote(directory)
      printToStdout(`fleet ${escapeTerminalText(name)} made in ${directory}`)
      printNpxHint(
        `Start its service: askee fleet serve ${folder}${extractKeyUnlockOptions(process.argv)}\nLet machines in: askee fleet code ${folder} --machines 5`,
      )
    })
}

function createFleetServeCommand(): Command {
  return createAuthoritySubcommand('serve')
    .description('run the fleet service in the foreground')
    .option(
      '--listen <host:port>',
      'where to listen (default: the port of --at, on all interfaces)',
      hostAndPort,
    )
    .action(async (directory: string, options: AuthorityOptions & { listen?: string }) => {
      ignoreStdoutFailures()
      const { openFleetFolder, serveFleet } = await import('@askee/agent/fleet')
      const { at } = openFleetFolder(directory)
      const listen = options.listen ?? `0.0.0.0:${at.slice(at.lastIndexOf(':') + 1)}`
      const end = listen.lastIndexOf(':')
      const host = listen.slice(0, end).replace(/^\[|\]$/g, '')
      const init = { ...toAuthorityInit(directory, options), host, port: Number(listen.slice(end + 1)) }
      const service = await serveFleet(init, createLogger('info', {}))
      const text = `The fleet's service listens on ${host}:${service.port}. Machines reach it at ${at}.`
      printResult(options, { port: service.port }, text)
      await waitForStop(new Promise(() => undefined))
      await service.close()
      process.exit()
    })
}

function createJoinCodeCommand(): Command {
  return new Command('code')
    .description('print a join code for machines; anyone who has it can join')
    .argument('<directory>', 'directory of the fleet')
    .option('--machines <count>', 'how many machines may join with it', createIntegerParser(1, 10_000), 1)
    .option('--hours <count>', 'how long it is valid', createIntegerParser(1, 720), 24)
    .option(...JSON_OPTION)
    .action(async (directory: string, options: { machines: number; hours: number; json?: true }) => {
      const { createJoinCode } = await import('@askee/agent/fleet')
      const code = createJoinCode(directory, options.machines, options.hours)
      if (options.json === true) return printJson({ code })
      printToStdout(code)
      printNote('On each machine: askee fleet join CODE')
    })
}

function createFleetPolicyCommand(): Command {
  return createAuthoritySubcommand('policy')
    .description('sign a new policy for all machines; it replaces the previous one')
    .option(
      '--rules <file>',
      'when and how hard the machines work, as for askee rules set; without it they keep their rules',
    )
    .option(
      '--invitation <link>',
      'the machines work for the requester that signed it; repeatable',
      collectOptionValues,
    )
    .option(
      '--peer <multiaddr>',
      'the machines stay connected to this node, for example a relay; repeatable',
      createMultiaddrParser('/dns4/relay.example.org/tcp/4001/p2p/12D3KooW…'),
    )
    .option('--nobody', 'the machines work for nobody')
    .option('--show', 'print the current policy, and sign nothing')
    .action(async (directory: string, options: PolicyOptions) => {
      if (options.show === true) return showPolicy(directory, options)
      const { findInvitationLink, parseInvitationLink } = await import('@askee/discovery')
      const links = (options.invitation ?? []).map((text) => findInvitationLink(text) ?? text)
      if ((links.length === 0) !== (options.nobody === true)) {
        throw usageError(
          'say who the machines work for: --invitation LINK for each requester, or --nobody. To see the current policy: --show',
        )
      }
      const { publishPolicy } = await import('@askee/agent/fleet')
      for (const link of links) parseInvitationLink(link)
      const { parseRulesFile } = await import('@askee/governor/rules')
      const rules = options.rules === undefined ? null : await readRulesFile(options.rules)
      const { formatRuleWarnings } = await import('../rules-lines.ts')
      if (rules !== null) for (const warning of formatRuleWarnings(parseRulesFile(rules))) printNote(warning)
      const policy = { rules, invitations: links, peers: options.peer ?? [] }
      const { number } = await publishPolicy(toAuthorityInit(directory, options), policy)
      if (options.json === true) return printJson({ number })
      printToStdout(`policy ${number} is signed`)
      printNpxHint(`Machines have it within a minute: askee fleet machines ${shellQuote(directory)}`)
    })
}

/** Prints the current policy as command-line options to copy, because a new policy keeps only the options that it repeats. */
async function showPolicy(directory: string, options: JsonOption): Promise<void> {
  const { openFleetFolder } = await import('@askee/agent/fleet')
  const policy = openFleetFolder(directory).policy()?.policy ?? null
  printResult(options, policy, policy === null ? 'No policy is signed yet.' : formatPolicy(policy).join('\n'))
}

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

function createFleetMachinesCommand(): Command {
  return new Command('machines')
    .description('list the machines with their latest reports')
    .argument('<directory>', 'directory of the fleet')
    .option(...JSON_OPTION)
    .action(async (directory: string, options: JsonOption) => {
      const { openFleetFolder } = await import('@askee/agent/fleet')
      const machines = openFleetFolder(directory).machines()
      if (options.json === true) return printJson(machines)
      if (machines.length === 0) return printToStdout('No machine has joined yet.')
      printToStdout(formatMachines(machines))
      for (const { node, report } of machines) {
        for (const problem of report?.problems ?? [])
          printNote(`${node.slice(-8)}: ${escapeTerminalText(problem)}`)
      }
    })
}

function createFleetRemoveCommand(): Command {
  return new Command('remove')
    .description('remove a machine: at its next sync it ends the consents that the policy gave')
    .argument('<directory>', 'directory of the fleet')
    .argument('<node>', 'its id, or a suffix of it')
    .option(...JSON_OPTION)
    .action(async (directory: string, node: string, options: JsonOption) => {
      const { removeMachine } = await import('@askee/agent/fleet')
      const removed = removeMachine(directory, node)
      printResult(options, removed, `${removed.node} is removed`)
    })
}

function createChangeAddressCommand(): Command {
  return new Command('move')
    .description(
      'announce a new address for the service; each machine switches once the service answers there',
    )
    .argument('<directory>', 'directory of the fleet')
    .argument('<host:port>', 'the new address', hostAndPort)
    .option(...JSON_OPTION)
    .action(async (directory: string, at: string, options: JsonOption) => {
      const { changeFleetAddress } = await import('@askee/agent/fleet')
      changeFleetAddress(directory, at)
      if (options.json === true) return printJson({ directory, at })
      printToStdout(`machines are told to ask at ${at}`)
      printNote(
        'Keep the service running at the old address too, until all machines have reached the new one.',
      )
    })
}

export function formatMachines(machines: readonly FleetMachine[]): string {
  return formatTable(
    ['machine', 'id', 'seen', 'version', 'state', 'why', 'policy'],
    machines.map(({ node, seen, report, removed }) => [
      escapeTerminalText(report?.host ?? '?'),
      node.slice(-8),
      seen === null ? 'never' : formatLocalTime(seen),
      escapeTerminalText(report?.version ?? '?'),
      removed ? 'removed' : escapeTerminalText(report?.state ?? '?'),
      removed ? '' : escapeTerminalText(report?.reason ?? ''),
      String(report?.policy ?? 0),
    ]),
  )
}

function hostAndPort(text: string): string {
  const address = /:\d+$/.test(text) ? text : `${text}:${DEFAULT_PORT}`
  if (/^(?:[a-z0-9.-]+|\[[0-9a-f:.]+\]):\d{1,5}$/i.test(address)) return address
  throw new InvalidArgumentError(`expected a host and port, for example fleet.example.org:${DEFAULT_PORT}`)
}
