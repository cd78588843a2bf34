import type { FleetView } from '@askee/client'
import { formatLocalTime } from '@askee/core/text'
import type { Command } from 'commander'
import { consentRequiredError, EXIT_CODES } from '../../exit.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { askYes } from '../../terminal/prompt.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { isFileArgument, readSecretFile } from '../copied.ts'

export function createFleetJoinCommand(): Command {
  return createClientCommand('join')
    .description('join a fleet: its operator decides from then on when this computer works, and for whom')
    .argument('<code...>', 'from its operator: askee-fleet-…, or a file that holds it')
    .option('--yes', 'do not ask')
    .action(async (words: string[], options: ClientOptions & { yes?: boolean }) => {
      const given = words.join(' ')
      const isCode = /askee\W+fleet\W/i.test(given) && !isFileArgument(given)
      const { encodeJoinCode, parseJoinCode } = await import('@askee/agent/fleet')
      const code = parseJoinCode(isCode ? given : await readSecretFile(given))
      if (options.yes !== true) await confirmJoin(code.name, code.at)
      show(await createClient(options).joinFleet(encodeJoinCode(code)), options)
    })
}

async function confirmJoin(name: string, at: string): Promise<void> {
  printNote(
    `The fleet "${escapeTerminalText(name)}" (${escapeTerminalText(at)}) will decide for this computer:
- when and how hard it works: its rules replace yours, and its alerts stop all work;
- for whom it works: it accepts invitations in your name, as they are offered.
It learns this computer's name and ID, the version of Askee, whether it works, and where it departs from the policy.
You can still pause the work, end each consent, and leave: ${makeCommandsPasteable('askee fleet leave')}
`,
  )
  const noTerminal = consentRequiredError(
    'there is no terminal to ask for confirmation. To agree without being asked: --yes',
  )
  if (!(await askYes('Join? Type yes to join, anything else to decline: ', noTerminal)))
    throw consentRequiredError('declined; this computer stays as it was')
}

export function createFleetShowCommand(): Command {
  return createClientCommand('show')
    .description(
      'say which fleet this computer belongs to, and which parts of its policy are not in effect here',
    )
    .action(async (options: ClientOptions) => show(await createClient(options).fleet(), options))
}

export function createFleetSyncCommand(): Command {
  return createClientCommand('sync')
    .description(
      'ask for a new policy now, which a computer also does every minute; exit code 1 if the service does not answer',
    )
    .action(async (options: ClientOptions) => {
      const client = createClient(options)
      const before = await client.fleet()
      const after = await client.syncFleet()
      show(after, options)
      // The agent reports a failed request as a problem, not as an error.
      if (after.fleet !== null && after.fleet.seen === before.fleet?.seen)
        process.exitCode = EXIT_CODES.failure
    })
}

export function createFleetLeaveCommand(): Command {
  return createClientCommand('leave')
    .description('leave the fleet, and end the consents that its policy gave; the rules stay')
    .action(async (options: ClientOptions) => show(await createClient(options).leaveFleet(), options))
}

function show(view: FleetView, { json }: ClientOptions): void {
  if (json === true) printJson(view)
  else if (view.fleet === null) printToStdout('This computer belongs to no fleet.')
  else {
    const { name, at, policy, alert, seen, problems } = view.fleet
    printToStdout(`fleet    ${escapeTerminalText(name)} (${escapeTerminalText(at)})`)
    const signed = policy === null ? 'none yet' : `${policy.number}, signed ${formatLocalTime(policy.at)}`
    printToStdout(`policy   ${signed}`)
    if (alert?.action === 'enter')
      printToStdout(`alert    since ${formatLocalTime(alert.at)}: ${escapeTerminalText(alert.reason)}`)
    printToStdout(`asked    ${seen === null ? 'never answered' : formatLocalTime(seen)}`)
    for (const problem of problems) printNote(escapeTerminalText(problem))
  }
}
