import type { Command } from 'commander'
import { enableStartOffer } from './background/offer.ts'
import { createAgentCommand } from './commands/agent.ts'
import { createAnnounceCommand } from './commands/announce.ts'
import { auditCommand } from './commands/audit/index.ts'
import { authorityCommand } from './commands/authority.ts'
import { createStartCommand, createStopCommand } from './commands/background.ts'
import { createCampaignsCommand } from './commands/campaigns.ts'
import { createCompilerCommands } from './commands/cc.ts'
import { completionCommand } from './commands/completion/index.ts'
import { consentCommand } from './commands/consent/index.ts'
import { dataCommand } from './commands/data.ts'
import { createDiscoverCommand } from './commands/discover.ts'
import { createDoctorCommand } from './commands/doctor.ts'
import { fleetCommand } from './commands/fleet/index.ts'
import { createInboxCommand } from './commands/inbox.ts'
import { createInterferenceCommand } from './commands/interference.ts'
import { createInviteCommand } from './commands/invite.ts'
import { createJoinCommand } from './commands/join.ts'
import { keysCommand } from './commands/keys/index.ts'
import { createLeaveCommand } from './commands/leave.ts'
import { createLendCommand } from './commands/lend.ts'
import { monitorCommand } from './commands/monitor/index.ts'
import { createNewTaskCommand } from './commands/new.ts'
import { createPairCommand } from './commands/pair.ts'
import { personalityCommand } from './commands/personality.ts'
import { createProfileCommand } from './commands/profile.ts'
import { createProjectCommand } from './commands/project.ts'
import { recoveryCommand } from './commands/recovery/index.ts'
import { createResultsCommand } from './commands/results.ts'
import { createRulesCommand } from './commands/rules.ts'
import { runProgramCommand } from './commands/run.ts'
import { createCompareValuesCommand, createRuntimeCommand } from './commands/runtime.ts'
import { createSelfTestCommand } from './commands/self-test.ts'
import { createServeCommand } from './commands/serve/index.ts'
import { createSimulateCommand } from './commands/simulate.ts'
import { createStatusCommand } from './commands/status.ts'
import { createSubmitCommand } from './commands/submit.ts'
import { createTrustCommand } from './commands/trust.ts'
import { createDialStdioCommand, createTunnelCommand } from './commands/tunnel.ts'
import { createUiCommand } from './commands/ui.ts'
import { createUpdateCommand } from './commands/update.ts'
import { createVolunteersCommand } from './commands/volunteers.ts'
import { createWasmCommand } from './commands/wasm.ts'
import {
  createFinishTasksCommand,
  createPauseCommand,
  createResumeCommand,
  createWhyCommand,
} from './commands/work-state.ts'
import { createHelpCommand } from './help.ts'
import { addHostOptions } from './remote/host.ts'
import { createRootCommand } from './root-command.ts'

/** The `askee` command. Heavy packages are loaded by the command that needs them. */
export function createProgram(): Command {
  return createRootCommand(addCommands)
}

function addCommands(program: Command): void {
  const groups = {
    'For everybody:': [
      createStartCommand(),
      createStopCommand(),
      createAgentCommand(),
      createUiCommand(),
      createStatusCommand(),
      createDoctorCommand(),
      createSelfTestCommand(),
      createUpdateCommand(),
      completionCommand(program),
      createHelpCommand(program),
    ],
    'For volunteers, who lend a computer:': [
      createJoinCommand(),
      createInboxCommand(),
      createDiscoverCommand(),
      createWhyCommand(),
      createPauseCommand(),
      createResumeCommand(),
      createFinishTasksCommand(),
      createRulesCommand(),
      consentCommand(),
      createProfileCommand(),
      createLeaveCommand(),
    ],
    'For researchers, who send work:': [
      createPairCommand(),
      createServeCommand(),
      createInviteCommand(),
      createProjectCommand(),
      createAnnounceCommand(),
      createNewTaskCommand(),
      ...createCompilerCommands(),
      runProgramCommand(),
      createRuntimeCommand(),
      createSubmitCommand(),
      createCampaignsCommand(),
      createResultsCommand(),
      createVolunteersCommand(),
      createTrustCommand(),
      createWasmCommand(),
    ],
    'For operators, who manage keys, backups and fleets:': [
      createLendCommand(),
      fleetCommand(),
      authorityCommand(),
      keysCommand(),
      recoveryCommand(),
      dataCommand(),
      auditCommand(),
      personalityCommand(),
      monitorCommand(),
    ],
    'For those who evaluate Askee:': [createSimulateCommand(), createInterferenceCommand()],
  }
  for (const [heading, commands] of Object.entries(groups)) {
    for (const command of commands) program.addCommand(command.helpGroup(heading))
  }
  for (const command of [createDialStdioCommand(), createTunnelCommand(), createCompareValuesCommand()])
    program.addCommand(command, { hidden: true })
  addHostOptions(program)
  enableStartOffer(program)
}
