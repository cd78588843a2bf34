import { existsSync } from 'node:fs'
import { VERSION } from '@askee/agent/version'
import { AskeeError, errorText, fileError } from '@askee/core'
import { Command, CommanderError } from 'commander'
import { understood, wantsJson } from './arguments.ts'
import { agentCommand } from './commands/agent.ts'
import { announceCommand } from './commands/announce.ts'
import { auditCommand } from './commands/audit/index.ts'
import { authorityCommand } from './commands/authority/index.ts'
import { campaignsCommand } from './commands/campaigns.ts'
import { consentCommand } from './commands/consent/index.ts'
import { dataCommand } from './commands/data/index.ts'
import { discoverCommand } from './commands/discover.ts'
import { doctorCommand } from './commands/doctor.ts'
import { fleetCommand } from './commands/fleet/index.ts'
import { interferenceCommand } from './commands/interference.ts'
import { inviteCommand } from './commands/invite.ts'
import { joinCommand } from './commands/join.ts'
import { keysCommand } from './commands/keys/index.ts'
import { leaveCommand } from './commands/leave.ts'
import { monitorCommand } from './commands/monitor/index.ts'
import { newCommand } from './commands/new.ts'
import { finishCommand, pauseCommand, resumeCommand } from './commands/pause.ts'
import { personalityCommand } from './commands/personality/index.ts'
import { profileCommand } from './commands/profile.ts'
import { recoveryCommand } from './commands/recovery/index.ts'
import { resultsCommand } from './commands/results.ts'
import { rulesCommand } from './commands/rules.ts'
import { runCommand } from './commands/run/index.ts'
import { simulateCommand } from './commands/simulate.ts'
import { statusCommand } from './commands/status.ts'
import { submitCommand } from './commands/submit.ts'
import { trustCommand } from './commands/trust.ts'
import { uiCommand } from './commands/ui.ts'
import { updateCommand } from './commands/update.ts'
import { wasmCommand } from './commands/wasm.ts'
import { whyCommand } from './commands/why.ts'
import { EXIT, exitCodeOf } from './exit.ts'
import { asStarted, asTyped } from './terminal/hints.ts'
import { printable, printJson, printNote } from './terminal/output.ts'

/** The `askee` command. Heavy packages are loaded by the command that needs them. */
function askee(): Command {
  const program = new Command('askee').description('volunteer computing that asks first').version(VERSION)
  for (const command of [
    agentCommand(),
    joinCommand(),
    whyCommand(),
    pauseCommand(),
    resumeCommand(),
    finishCommand(),
    rulesCommand(),
    profileCommand(),
    interferenceCommand(),
    discoverCommand(),
    inviteCommand(),
    announceCommand(),
    newCommand(),
    runCommand(),
    submitCommand(),
    campaignsCommand(),
    resultsCommand(),
    simulateCommand(),
    statusCommand(),
    trustCommand(),
    personalityCommand(),
    monitorCommand(),
    uiCommand(),
    doctorCommand(),
    updateCommand(),
    consentCommand(),
    dataCommand(),
    recoveryCommand(),
    keysCommand(),
    authorityCommand(),
    fleetCommand(),
    auditCommand(),
    wasmCommand(),
    leaveCommand(),
  ]) {
    program.addCommand(command)
  }
  prepare(program, 'askee')
  return program
}

/** Has a command and those below it throw instead of ending the process, and say after a wrong call where to read on. */
function prepare(command: Command, path: string): void {
  command.exitOverride().showHelpAfterError(asStarted(`(${path} --help shows how it is used)`))
  for (const inner of command.commands) prepare(inner, `${path} ${inner.name()}`)
}

async function main(argv: string[]): Promise<void> {
  try {
    await askee().parseAsync(understood(argv))
  } catch (thrown) {
    const error = fileError(thrown) ?? thrown
    if (error instanceof CommanderError) {
      process.exitCode = error.exitCode === 0 ? EXIT.ok : EXIT.usage
      const file = /unknown option '(-.*)'$/s.exec(error.message)?.[1]
      if (file !== undefined && existsSync(file))
        printNote(`If you mean the file, write ./${printable(file)}`)
      // Commander has told people already; a program reads one JSON value, also of a call that was wrong.
      if (error.exitCode !== 0 && wantsJson(argv))
        printJson({ error: { code: 'cli/usage', message: usageText(error) } })
      return
    }
    const named = (text: string): string => asTyped(text, argv)
    // Each line that an error has stands on its own; set in, so that none passes for another message.
    const lines = named(errorText(error)).split('\n').map(printable)
    printNote(`askee: ${lines.join('\n  ')}`)
    if (wantsJson(argv))
      printJson({ error: { code: codeOf(error), message: named((error as Error).message) } })
    process.exitCode = exitCodeOf(error)
  }
}

function usageText({ code, message }: CommanderError): string {
  return code === 'commander.help' ? 'a command is missing' : message.replace(/^error: /, '')
}

function codeOf(error: unknown): string {
  return error instanceof AskeeError ? error.code : 'cli/internal'
}

await main(process.argv)
