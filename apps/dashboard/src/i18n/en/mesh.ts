import { createFormatters } from '../formats.ts'

const { count, moment, several } = createFormatters('en')

export const designMessages = {
  run: 'Show the whole design',
  custom: 'Or choose the cheats yourself',
  running: (step: number, steps: number, title: string) =>
    `Step ${count(step)} of ${count(steps)}: ${title}.`,
  passed: (steps: number) => `All ${count(steps)} steps passed.`,
  failed: (title: string) => `This step failed: ${title}.`,
  because: 'The agents are real. Their users, load and clocks are scripted.',
  checks: 'What was seen',
  outcomes: { passed: 'passed', failed: 'failed', open: 'not run yet' },
  steps: {
    consent: 'Volunteers scan a code and agree',
    voting: 'A liar loses the vote',
    gossip: 'A second project learns of the liar',
    sandbox: 'The sandbox stops bad tasks',
    idle: 'Work yields to the user',
    revocation: 'A revocation stops the work',
    fragments: 'A fragment survives three dead holders',
    impostor: 'An impostor is noticed',
  },
  mesh: 'The mesh',
  lines: 'Lines are connections to the projects.',
  roles: { project: 'Project', volunteer: 'Volunteer', replacement: 'Successor of', impostor: 'Impostor of' },
  states: {
    unused: 'no consent',
    idle: 'idle',
    working: 'working',
    'in-use': 'in use',
    frozen: 'frozen',
    dead: 'killed',
  },
  zones: { trusted: 'trusted', monitored: 'monitored', quarantined: 'quarantined', isolated: 'isolated' },
  fragment: 'Holds the fragment',
}

export const nodeMessages = {
  personality: 'Personality',
  recognized: 'Partners recognize this agent by it.',
  traits: 'Traits',
  quirks: 'Habits',
  id: 'Id',
  /** Translations of the agent's names for traits, habits and fragments. */
  names: {} as Record<string, string>,
  fragments: 'Who holds its fragments',
  stored: (fragments: number) =>
    `This computer holds ${several(fragments, 'fragment', 'fragments')} for others.`,
  inactive: 'Nobody. Fragments are exchanged only while you help a project, or if Settings allows it.',
  copies: (holders: number, wanted: number) => `${count(holders)} of ${count(wanted)}`,
  notices: 'Quarantine notices',
  following: (projects: number) => `You follow ${several(projects, 'project', 'projects')}.`,
  issuers: {
    own: 'you',
    followed: 'a project that you follow',
    fleet: 'your fleet',
    other: 'a project that you do not follow',
  },
  notice: (issuer: string, until: number) => `From ${issuer}, until ${moment(until)}`,
  effects: {
    isolated: 'isolated',
    quarantined: 'quarantined',
    audited: 'audited more often',
    none: 'no effect',
  },
  alarms: 'Alarms',
  none: 'None.',
  causes: {
    impostor: 'Somebody else uses its keys, or it lost its files.',
    copy: 'Two computers use its keys.',
    demoted: 'Its behavior was unusual for a long time.',
  },
  dismiss: 'False alarm',
  paranoid: 'This computer is in paranoid mode, and runs no tasks.',
  audit: 'The audit log has an alarm.',
}
