import { createLogger, shellQuote } from '@askee/core'
import { formatLocalTime } from '@askee/core/text'
import { Argument, Command, InvalidArgumentError } from 'commander'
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
import { waitForStop } from '../agent/agent.ts'
import { createCommandGroup, createIntegerParser, JSON_OPTION } from '../options.ts'
import { type AuthorityOptions, createAuthoritySubcommand, toAuthorityInit } from '../trust/authority.ts'
import {
  createFleetJoinCommand,
  createFleetLeaveCommand,
  createFleetShowCommand,
  createFleetSyncCommand,
} from './machine.ts'
import { createFleetMachinesCommand } from './overview.ts'
import { createFleetPolicyCommand } from './policy.ts'

export function fleetCommand(): Command {
  const description =
    'manage many computers of one organisation: one policy says when they work, and for whom'
  return createCommandGroup('fleet', description, [
    createFleetInitCommand(),
    createFleetServeCommand(),
    createJoinCodeCommand(),
    createListCodesCommand(),
    createRevokeCodeCommand(),
    createFleetPolicyCommand(),
    createFleetAlertCommand(),
    createFleetDismissCommand(),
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

function createFleetInitCommand(): Command {
  return createAuthoritySubcommand('init')
    .description('make a fleet: a folder with its certificate authority and its key')
    .requiredOption('--name <text>', 'name of the organisation, at most 40 characters')
    .requiredOption('--at <host:port>', 'where computers reach this service', hostAndPort)
    .action(async (directory: string, options: AuthorityOptions & { name: string; at: string }) => {
      const { initFleet } = await import('@askee/agent/fleet')
      const { name, at } = options
      await initFleet({ ...toAuthorityInit(directory, options), name, at })
      if (options.json === true) return printJson({ directory, name, at })
      const folder = shellQuote(directory)
      printToStdout(`fleet ${escapeTerminalText(name)} made in ${directory}`)
      printNpxHint(
        `Start its service: askee fleet serve ${folder}${extractKeyUnlockOptions(process.argv)}\nLet computers in: askee fleet code ${folder} --machines 5`,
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
      const text = `The fleet's service listens on ${host}:${service.port}. Computers reach it at ${at}.`
      printResult(options, { port: service.port }, text)
      await waitForStop(new Promise(() => undefined))
      await service.close()
      process.exit()
    })
}

function createFleetAlertCommand(): Command {
  return createAuthoritySubcommand('alert')
    .description(
      'put all computers into paranoid mode, in which they replace their keys and do no work, or end it',
    )
    .addArgument(new Argument('<action>', 'enter or leave paranoid mode').choices(['enter', 'leave']))
    .requiredOption('--reason <text>', 'why; each computer shows it and records it in its audit log')
    .action(
      async (
        directory: string,
        action: 'enter' | 'leave',
        options: AuthorityOptions & { reason: string },
      ) => {
        const { publishAlert } = await import('@askee/agent/fleet')
        const alert = await publishAlert(toAuthorityInit(directory, options), {
          action,
          reason: options.reason,
        })
        if (options.json === true) return printJson(alert)
        printToStdout(
          `The alert is signed. Computers that reach the service ${action} paranoid mode within a minute.`,
        )
        printNpxHint(`To see which have not: askee fleet machines ${shellQuote(directory)}`)
      },
    )
}

function createFleetDismissCommand(): Command {
  return createAuthoritySubcommand('dismiss')
    .description('answer the open alarms about a project of the policy as false, on all computers')
    .argument('<project>', 'its whole id, as printed with the alarm in the list of computers')
    .action(async (directory: string, project: string, options: AuthorityOptions) => {
      const { isNodeId } = await import('@askee/keys')
      if (!isNodeId(project)) throw usageError('give the whole id of the project, which begins with 12D3KooW')
      const { publishDismissal } = await import('@askee/agent/fleet')
      const dismissal = await publishDismissal(toAuthorityInit(directory, options), project)
      if (options.json === true) return printJson(dismissal)
      printToStdout('The dismissal is signed. Computers that reach the service apply it within a minute.')
      printNpxHint(`To see which have not: askee fleet machines ${shellQuote(directory)}`)
    })
}

function createJoinCodeCommand(): Command {
  return new Command('code')
    .description('print a join code for computers; anyone who has it can join')
    .argument('<directory>', 'directory of the fleet')
    .option('--machines <count>', 'how many computers may join with it', createIntegerParser(1, 10_000), 1)
    .option('--hours <count>', 'how long it is valid', createIntegerParser(1, 720), 24)
    .option(...JSON_OPTION)
    .action(async (directory: string, options: { machines: number; hours: number; json?: true }) => {
      const { createJoinCode, joinCodeId, parseJoinCode } = await import('@askee/agent/fleet')
      const code = createJoinCode(directory, options.machines, options.hours)
      const id = joinCodeId(parseJoinCode(code).secret)
      if (options.json === true) return printJson({ code, id })
      printToStdout(code)
      printNote(
        `On each computer: askee fleet join CODE\nTo revoke it: askee fleet revoke ${shellQuote(directory)} ${id.slice(0, 8)}`,
      )
    })
}

function createListCodesCommand(): Command {
  return new Command('codes')
    .description('list the join codes that are still valid')
    .argument('<directory>', 'directory of the fleet')
    .option(...JSON_OPTION)
    .action(async (directory: string, options: JsonOption) => {
      const { listJoinCodes } = await import('@askee/agent/fleet')
      const codes = listJoinCodes(directory)
      const rows = codes.map(({ id, left, until }) => [id.slice(0, 8), String(left), formatLocalTime(until)])
      printResult(
        options,
        codes,
        codes.length === 0 ? 'No code is valid.' : formatTable(['id', 'computers left', 'until'], rows),
      )
    })
}

function createRevokeCodeCommand(): Command {
  return new Command('revoke')
    .description('revoke a join code; computers that joined with it stay')
    .argument('<directory>', 'directory of the fleet')
    .argument('<code>', 'the code, or its id from askee fleet codes')
    .option(...JSON_OPTION)
    .action(async (directory: string, code: string, options: JsonOption) => {
      const { revokeJoinCode } = await import('@askee/agent/fleet')
      const revoked = revokeJoinCode(directory, code)
      printResult(options, revoked, `code ${revoked.id.slice(0, 8)} is revoked`)
    })
}

function createFleetRemoveCommand(): Command {
  return new Command('remove')
    .description('remove a computer: at its next sync it ends the consents that the policy gave')
    .argument('<directory>', 'directory of the fleet')
    .argument('<computer>', 'its name, its id, or a suffix of the id')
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
      'announce a new address for the service; each computer switches once the service answers there',
    )
    .argument('<directory>', 'directory of the fleet')
    .argument('<host:port>', 'the new address', hostAndPort)
    .option(...JSON_OPTION)
    .action(async (directory: string, at: string, options: JsonOption) => {
      const { changeFleetAddress } = await import('@askee/agent/fleet')
      changeFleetAddress(directory, at)
      if (options.json === true) return printJson({ directory, at })
      printToStdout(`computers are told to ask at ${at}`)
      printNote(
        'Keep the service running at the old address too, until all computers have reached the new one.',
      )
    })
}

function hostAndPort(text: string): string {
  const address = /:\d+$/.test(text) ? text : `${text}:${DEFAULT_PORT}`
  if (/^(?:[a-z0-9.-]+|\[[0-9a-f:.]+\]):\d{1,5}$/i.test(address)) return address
  throw new InvalidArgumentError(`expected a host and port, for example fleet.example.org:${DEFAULT_PORT}`)
}
