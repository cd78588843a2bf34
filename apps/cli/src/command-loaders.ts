/** The subcommands of `askee`, each with a function that imports its code. */
import type { Command } from 'commander'

export type CommandFactory = (program: Command) => Command | Command[]
/** A key lists the names of its commands, separated by spaces. */
type CommandLoaders = Readonly<Record<string, () => Promise<CommandFactory>>>

/** The commands under each heading of `askee help --all`. */
export const COMMAND_GROUPS: Readonly<Record<string, CommandLoaders>> = {
  'For everybody:': {
    start: async () => (await import('./commands/agent/background.ts')).createStartCommand,
    stop: async () => (await import('./commands/agent/background.ts')).createStopCommand,
    agent: async () => (await import('./commands/agent/agent.ts')).createAgentCommand,
    ui: async () => (await import('./commands/agent/ui.ts')).createUiCommand,
    status: async () => (await import('./commands/agent/status.ts')).createStatusCommand,
    alarms: async () => (await import('./commands/alarms/index.ts')).createAlarmsCommand,
    doctor: async () => (await import('./commands/doctor/doctor.ts')).createDoctorCommand,
    'self-test': async () => (await import('./commands/doctor/self-test.ts')).createSelfTestCommand,
    update: async () => (await import('./commands/agent/update.ts')).createUpdateCommand,
    completion: async () => (await import('./commands/completion/index.ts')).completionCommand,
    help: async () => (await import('./help.ts')).createHelpCommand,
  },
  'For volunteers, who lend a computer:': {
    join: async () => (await import('./commands/volunteer/join.ts')).createJoinCommand,
    inbox: async () => (await import('./commands/volunteer/inbox.ts')).createInboxCommand,
    discover: async () => (await import('./commands/volunteer/discover.ts')).createDiscoverCommand,
    why: async () => (await import('./commands/volunteer/work-state.ts')).createWhyCommand,
    pause: async () => (await import('./commands/volunteer/work-state.ts')).createPauseCommand,
    resume: async () => (await import('./commands/volunteer/work-state.ts')).createResumeCommand,
    finish: async () => (await import('./commands/volunteer/work-state.ts')).createFinishTasksCommand,
    rules: async () => (await import('./commands/volunteer/rules.ts')).createRulesCommand,
    consent: async () => (await import('./commands/consent/index.ts')).consentCommand,
    profile: async () => (await import('./commands/profile/profile.ts')).createProfileCommand,
    leave: async () => (await import('./commands/volunteer/leave.ts')).createLeaveCommand,
  },
  'For researchers, who send work:': {
    pair: async () => (await import('./commands/volunteer/pair.ts')).createPairCommand,
    serve: async () => (await import('./commands/serve/index.ts')).createServeCommand,
    invite: async () => (await import('./commands/project/invite.ts')).createInviteCommand,
    project: async () => (await import('./commands/project/project.ts')).createProjectCommand,
    announce: async () => (await import('./commands/project/announce.ts')).createAnnounceCommand,
    new: async () => (await import('./commands/programs/new.ts')).createNewTaskCommand,
    'build cc c++ f77 fc': async () => (await import('./commands/programs/cc.ts')).createCompilerCommands,
    run: async () => (await import('./commands/jobs/run.ts')).runProgramCommand,
    runtime: async () => (await import('./commands/programs/runtime.ts')).createRuntimeCommand,
    submit: async () => (await import('./commands/jobs/submit.ts')).createSubmitCommand,
    jobs: async () => (await import('./commands/jobs/campaigns.ts')).createCampaignsCommand,
    results: async () => (await import('./commands/jobs/results.ts')).createResultsCommand,
    record: async () => (await import('./commands/jobs/record.ts')).createRecordCommand,
    verify: async () => (await import('./commands/jobs/verify.ts')).createVerifyCommand,
    volunteers: async () => (await import('./commands/project/volunteers.ts')).createVolunteersCommand,
    trust: async () => (await import('./commands/trust/trust.ts')).createTrustCommand,
    wasm: async () => (await import('./commands/programs/wasm.ts')).createWasmCommand,
  },
  'For operators, who manage keys, backups and fleets:': {
    lend: async () => (await import('./commands/lend/lend.ts')).createLendCommand,
    fleet: async () => (await import('./commands/fleet/index.ts')).fleetCommand,
    authority: async () => (await import('./commands/trust/authority.ts')).authorityCommand,
    keys: async () => (await import('./commands/keys/index.ts')).keysCommand,
    recovery: async () => (await import('./commands/recovery/index.ts')).recoveryCommand,
    data: async () => (await import('./commands/data/data.ts')).dataCommand,
    audit: async () => (await import('./commands/audit/index.ts')).auditCommand,
    personality: async () => (await import('./commands/trust/personality.ts')).personalityCommand,
    monitor: async () => (await import('./commands/monitor/index.ts')).monitorCommand,
  },
  'For those who evaluate Askee:': {
    simulate: async () => (await import('./commands/simulate.ts')).createSimulateCommand,
    interference: async () => (await import('./commands/doctor/interference.ts')).createInterferenceCommand,
  },
}

export const HIDDEN_COMMANDS: CommandLoaders = {
  'dial-stdio': async () => (await import('./commands/agent/tunnel.ts')).createDialStdioCommand,
  tunnel: async () => (await import('./commands/agent/tunnel.ts')).createTunnelCommand,
  'compare-values': async () => (await import('./commands/programs/runtime.ts')).createCompareValuesCommand,
  'python-helper': async () =>
    (await import('./commands/programs/python-helper.ts')).createPythonHelperCommand,
}

/** Imports the command with this name, if there is one. */
export function loadCommand(name: string): Promise<CommandFactory> | undefined {
  const all = [...Object.values(COMMAND_GROUPS), HIDDEN_COMMANDS].flatMap((group) => Object.entries(group))
  return all.find(([names]) => names.split(' ').includes(name))?.[1]()
}
