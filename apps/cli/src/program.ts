import type { Command } from 'commander'
import { enableStartOffer } from './background/offer.ts'
import { createAgentCommand } from './commands/agent/agent.ts'
import { createStartCommand, createStopCommand } from './commands/agent/background.ts'
import { createStatusCommand } from './commands/agent/status.ts'
import { createDialStdioCommand, createTunnelCommand } from './commands/agent/tunnel.ts'
import { createUiCommand } from './commands/agent/ui.ts'
import { createUpdateCommand } from './commands/agent/update.ts'
import { createAlarmsCommand } from './commands/alarms/index.ts'
import { auditCommand } from './commands/audit/index.ts'
import { completionCommand } from './commands/completion/index.ts'
import { consentCommand } from './commands/consent/index.ts'
import { dataCommand } from './commands/data/data.ts'
import { createDoctorCommand } from './commands/doctor/doctor.ts'
import { createInterferenceCommand } from './commands/doctor/interference.ts'
import { createSelfTestCommand } from './commands/doctor/self-test.ts'
import { fleetCommand } from './commands/fleet/index.ts'
import { createCampaignsCommand } from './commands/jobs/campaigns.ts'
import { createRecordCommand } from './commands/jobs/record.ts'
import { createResultsCommand } from './commands/jobs/results.ts'
import { runProgramCommand } from './commands/jobs/run.ts'
import { createSubmitCommand } from './commands/jobs/submit.ts'
import { createVerifyCommand } from './commands/jobs/verify.ts'
import { keysCommand } from './commands/keys/index.ts'
import { createLendCommand } from './commands/lend/lend.ts'
import { monitorCommand } from './commands/monitor/index.ts'
import { createProfileCommand } from './commands/profile/profile.ts'
import { createCompilerCommands } from './commands/programs/cc.ts'
import { createNewTaskCommand } from './commands/programs/new.ts'
import { createCompareValuesCommand, createRuntimeCommand } from './commands/programs/runtime.ts'
import { createWasmCommand } from './commands/programs/wasm.ts'
import { createAnnounceCommand } from './commands/project/announce.ts'
import { createInviteCommand } from './commands/project/invite.ts'
import { createProjectCommand } from './commands/project/project.ts'
import { createVolunteersCommand } from './commands/project/volunteers.ts'
import { recoveryCommand } from './commands/recovery/index.ts'
import { createServeCommand } from './commands/serve/index.ts'
import { createSimulateCommand } from './commands/simulate.ts'
import { authorityCommand } from './commands/trust/authority.ts'
import { personalityCommand } from './commands/trust/personality.ts'
import { createTrustCommand } from './commands/trust/trust.ts'
import { createDiscoverCommand } from './commands/volunteer/discover.ts'
import { createInboxCommand } from './commands/volunteer/inbox.ts'
import { createJoinCommand } from './commands/volunteer/join.ts'
import { createLeaveCommand } from './commands/volunteer/leave.ts'
import { createPairCommand } from './commands/volunteer/pair.ts'
import { createRulesCommand } from './commands/volunteer/rules.ts'
import {
  createFinishTasksCommand,
  createPauseCommand,
  createResumeCommand,
  createWhyCommand,
} from './commands/volunteer/work-state.ts'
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
      createAlarmsCommand(),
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
      createRecordCommand(),
      createVerifyCommand(),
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
