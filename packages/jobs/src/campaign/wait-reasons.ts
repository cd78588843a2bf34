/** The wording of the scheduler's wait reasons, for the command line, Python and TypeScript. */
import { classifyProblem, type JobWaitsView, type Phrase } from '@askee/client'
import { escapeTerminalText, formatCount, formatDuration, shortNodeId } from '@askee/core/text'
import { MIB } from '@askee/core/units'
import { option, phrase } from '../phrase.ts'
import { ASK_OWNER, describeProblem } from './problems.ts'

type TaskGroup = JobWaitsView['tasks'][number]
type MachineGroup = JobWaitsView['machines'][number]
/** `command` is appended to `advice`, with `JOB` replaced. */
type Wording = readonly [text: string, advice?: string | Phrase, command?: string]

const INVITE = 'askee invite create'

const TASK_WORDING: Readonly<Record<TaskGroup['reason'], Wording>> = {
  held: ['the end of the hold', 'To continue', 'askee jobs release JOB'],
  storage: [
    "the agent's storage, which is full or cannot be written",
    'Check the disk, raise --storage-gb, or delete ended jobs',
    'askee jobs delete --older-than 7d',
  ],
  'checker-rejects': [
    'a first answer that the checker accepts',
    'The checker has rejected every answer so far. Is the checker correct?',
  ],
  'no-machine': ['a suitable computer', 'See the computers below, or invite more', INVITE],
  'another-machine': [
    'another computer, to confirm an answer',
    phrase`Invite one more, repeat the command with a lower ${option('f')}, or let a computer of yours work alone`,
    'askee volunteers own VOLUNTEER',
  ],
  engine: [
    'a computer with another WebAssembly engine',
    'Invite one, or repeat the command with --engines any.',
  ],
  frozen: ['a computer that its owner is using'],
  paused: ['a paused computer'],
  offline: [
    'a computer that is offline, or no longer offers to work',
    'If it stays away, another computer takes over.',
  ],
  'other-jobs': [
    'CPUs that your other jobs use',
    'Give this job a higher priority than theirs',
    'askee jobs priority JOB 10',
  ],
  'other-work': ['a computer that has not started them'],
  'referee-busy': [
    'verification on this computer, which is busy with other jobs',
    'Restart the agent with a higher --referee-cpus, or invite more computers',
    INVITE,
  ],
  'referee-queue': [
    'a turn to be verified on this computer',
    'Restart the agent with a higher --referee-cpus, or invite more computers',
    INVITE,
  ],
  retry: ['another attempt, within a minute'],
  confirmation: ["the confirmation of a computer's other results"],
  referee: ['a verification that is running on this computer'],
  dispute: ['a decision between different answers'],
  checker: ["the verdict of the job's checker"],
  cpu: ['a free CPU'],
  transfer: ['data on its way', 'See its speed and what limits it', 'askee jobs list JOB'],
  computing: ['a computation that is running'],
  'next-step': ["the scheduler's next step"],
}

const MACHINE_WORDING: Readonly<Record<MachineGroup['reason'], Wording>> = {
  'not-admitted': ['not admitted to this job', 'To admit one', 'askee volunteers approve VOLUNTEER'],
  excluded: ['excluded, removed or stopped', 'See why, and what to do', 'askee volunteers'],
  'no-offer': [
    'connected, but not offering to work on this job',
    `Its consent may be suspended, or it may have a wrong clock or an alarm about your project. ${ASK_OWNER}`,
  ],
  'consent-too-small': [
    'allowing less memory, time or disk space than a task needs',
    'Make the tasks smaller, ask its owner to allow more, or send an invitation with higher limits',
    INVITE,
  ],
  'consent-ended': [
    'with a consent that has ended',
    'Its owner can renew an expired one with "Keep helping" or "askee consent renew". After a revocation or the last renewal, it needs a valid invitation.',
  ],
  'consent-ending': ['with a consent that ends within a minute', 'Its owner can renew it.'],
  'low-reputation': [
    "below the job's --min-reputation",
    'End the job, then repeat its command with a lower value',
    'askee jobs cancel JOB',
  ],
  outdated: [
    'with an Askee that is too old for this job, or that --attested leaves out',
    'Its owner can update Askee.',
  ],
  offline: ['offline: switched off, asleep or disconnected'],
  paused: ['in use, paused by the owner, or held by a rule such as hours or battery', ASK_OWNER],
  frozen: ['in use by the owner', 'Its tasks continue when it is idle again.'],
  'no-task': ['idle: no task can be handed out now'],
  'failed-task': ['idle: failed at the remaining tasks', 'See the failure', 'askee jobs list JOB'],
  'has-replica': ['idle: a computer cannot confirm its own answers'],
  'same-site': ['idle: the same cluster has these tasks already, and counts as one volunteer'],
  'same-engine': ['idle: another WebAssembly engine is needed'],
  unproven: ['idle until more results are confirmed'],
  'no-partner': ['idle until another computer is free to start the same task'],
  'backing-off': ['idle for up to a minute, after losing or refusing a task'],
  'other-jobs': ['busy with your other jobs'],
  'other-work': ['holding tasks that have not started', ASK_OWNER],
  'next-step': ['about to get a task'],
  transfer: ['sending or receiving data'],
  computing: ['computing'],
}

export interface WaitFormat {
  /** Appended to each command that is meant for the researcher's agent. */
  readonly agentOptions?: string
  /** Tasks are named only with this. */
  readonly nameOf?: (task: TaskGroup['examples'][number]) => string
}

/** Describes why a job's machines fail, what its tasks wait for, what its machines do, and what would help. */
export function describeWaits(
  job: string,
  { problems = [], tasks, machines, needs }: JobWaitsView,
  { agentOptions = '', nameOf }: WaitFormat = {},
): Phrase {
  const describe = (head: string, [, advice, command]: Wording): Phrase => {
    const suffix = command ? `: ${command.replace('JOB', job)}${agentOptions}` : ''
    return advice ? phrase`  ${head}\n      ${advice}${suffix}` : phrase`  ${head}`
  }
  const describeMachines = (
    { count, examples }: Pick<MachineGroup, 'count' | 'examples'>,
    wording: Wording,
  ): Phrase =>
    describe(
      `${formatCount(count, 'computer')} ${wording[0]}${formatExamples(examples.map(formatMachine), count)}`,
      wording,
    )
  // A problem names the limit that is too small, so the general line would only repeat it.
  const named = problems.reduce(
    (sum, { code, count }) => sum + (classifyProblem(code).startsWith('consent-') ? count : 0),
    0,
  )
  const groups = machines.filter(({ reason, count }) => reason !== 'consent-too-small' || count > named)
  const lines = [
    ...problems.map((problem) => describeMachines(problem, describeProblem(problem.code))),
    ...tasks.map(({ reason, count, examples }) =>
      describe(
        `${formatCount(count, 'task')} waiting for ${TASK_WORDING[reason][0]}${nameOf ? formatExamples(examples.map(nameOf), count) : ''}`,
        TASK_WORDING[reason],
      ),
    ),
    ...groups.map((group) => describeMachines(group, MACHINE_WORDING[group.reason])),
  ]
  if (machines.length === 0) lines.push(['  No computer has answered.'])
  if (needs && (machines.length === 0 || machines.some(({ reason }) => reason === 'no-offer')))
    lines.push([formatNeeds(needs)])
  return lines.flatMap((line, i) => (i === 0 ? line : ['\n', ...line]))
}

function formatMachine({ node, name }: MachineGroup['examples'][number]): string {
  return name === undefined ? shortNodeId(node) : `${name} ${shortNodeId(node)}`
}

function formatExamples(names: readonly string[], count: number): string {
  return ` (${escapeTerminalText(names.join(', '))}${count > names.length ? ', …' : ''})`
}

function formatNeeds({ purpose, kind, memoryBytes, durationMs }: NonNullable<JobWaitsView['needs']>): string {
  const time = durationMs === undefined ? '' : ` for ${formatDuration(durationMs)} a task`
  return `  A consent must cover the purpose "${escapeTerminalText(purpose)}", the kind ${kind}, and ${Math.ceil(memoryBytes / MIB)} MiB of memory${time}.`
}
