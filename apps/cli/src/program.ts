import { VERSION } from '@askee/agent/version'
import { Command } from 'commander'
import { agentCommand } from './commands/agent.ts'
import { announceCommand } from './commands/announce.ts'
import { auditCommand } from './commands/audit/index.ts'
import { authorityCommand } from './commands/authority/index.ts'
import { campaignsCommand } from './commands/campaigns.ts'
import { compilerCommands } from './commands/cc.ts'
import { completionCommand } from './commands/completion/index.ts'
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
import { newTaskCommand } from './commands/new.ts'
import { finishTasksCommand, pauseCommand, resumeCommand } from './commands/pause.ts'
import { personalityCommand } from './commands/personality/index.ts'
import { profileCommand } from './commands/profile.ts'
import { recoveryCommand } from './commands/recovery/index.ts'
import { resultsCommand } from './commands/results.ts'
import { rulesCommand } from './commands/rules.ts'
import { runProgramCommand } from './commands/run/index.ts'
import { runtimeCommand } from './commands/runtime.ts'
import { simulateCommand } from './commands/simulate.ts'
import { statusCommand } from './commands/status.ts'
import { submitCommand } from './commands/submit.ts'
import { trustCommand } from './commands/trust.ts'
import { uiCommand } from './commands/ui.ts'
import { updateCommand } from './commands/update.ts'
import { wasmCommand } from './commands/wasm.ts'
import { whyCommand } from './commands/why.ts'
import { normalizePathArguments } from './paths.ts'
import { withNpxPrefix } from './terminal/hints.ts'

/** The `askee` command. Heavy packages are loaded by the command that needs them. */
export function createProgram(): Command {
  const program = new Command('askee').description('volunteer computing that asks first').version(VERSION)
  const groups = {
    'For everybody:': [
      agentCommand(),
      uiCommand(),
      statusCommand(),
      doctorCommand(),
      updateCommand(),
      completionCommand(program),
    ],
    'For volunteers, who lend a computer:': [
      joinCommand(),
      discoverCommand(),
      whyCommand(),
      pauseCommand(),
      resumeCommand(),
      finishTasksCommand(),
      rulesCommand(),
      consentCommand(),
      profileCommand(),
      leaveCommand(),
    ],
    'For researchers, who send work:': [
      inviteCommand(),
      announceCommand(),
      newTaskCommand(),
      ...compilerCommands(),
      runProgramCommand(),
      runtimeCommand(),
      submitCommand(),
      campaignsCommand(),
      resultsCommand(),
      trustCommand(),
      wasmCommand(),
    ],
    'For operators, who manage keys, backups and fleets:': [
      fleetCommand(),
      authorityCommand(),
      keysCommand(),
      recoveryCommand(),
      dataCommand(),
      auditCommand(),
      personalityCommand(),
      monitorCommand(),
    ],
    'For those who evaluate Askee:': [simulateCommand(), interferenceCommand()],
  }
  for (const [heading, commands] of Object.entries(groups)) {
    for (const command of commands) program.addCommand(command.helpGroup(heading))
  }
  program.commandsGroup('For everybody:').helpCommand('help [command]', 'show how a command is used')
  prepare(program, 'askee')
  program.hook('preAction', (_program, command) => normalizePathArguments(command))
  return program
}

/** Configures a command and its subcommands to throw instead of exiting, and to suggest `--help` after a usage error. */
function prepare(command: Command, path: string): void {
  command.exitOverride().showHelpAfterError(withNpxPrefix(`(${path} --help shows how it is used)`))
  for (const inner of command.commands) prepare(inner, `${path} ${inner.name()}`)
}
