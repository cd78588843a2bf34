import type { NodeTrustView, TrustChangeView, TrustHistoryView, TrustZoneView } from '@askee/client'
import { Command } from 'commander'
import { formatCount } from '../terminal/count.ts'
import { makeCommandsPasteable } from '../terminal/hints.ts'
import { escapeTerminalText, printJson, printToStdout } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'
import { formatUtcMinute } from '../terminal/utc-minute.ts'
import { type AgentClientOptions, addAgentClientOptions } from './consent/options.ts'
import { createClientFromOptions } from './options.ts'
import { createExportProofCommand, createVerifyProofCommand } from './trust-proof.ts'

export function createTrustCommand(): Command {
  return new Command('trust')
    .description('show which nodes computed for this one, and how far each is trusted (default: list)')
    .addCommand(listCommand(), { isDefault: true })
    .addCommand(showCommand())
    .addCommand(historyCommand())
    .addCommand(createExportProofCommand())
    .addCommand(createVerifyProofCommand())
}

function listCommand(): Command {
  return addAgentClientOptions(new Command('list'))
    .description('list the nodes that computed for this one, most recent first')
    .action(async (options: AgentClientOptions) => {
      const nodes = await createClientFromOptions(options).trust()
      if (options.json === true) printJson(nodes)
      else printToStdout(nodes.length === 0 ? 'nobody has computed for this node yet' : trustTable(nodes))
    })
}

const NODE = 'its id, or a unique part of it'

function showCommand(): Command {
  return addAgentClientOptions(new Command('show'))
    .description("show one node's zone and the reason for it")
    .argument('<node>', NODE)
    .action(async (node: string, options: AgentClientOptions) => {
      const known = await createClientFromOptions(options).trustHistory(node)
      if (options.json === true) printJson(known)
      else printToStdout(makeCommandsPasteable(formatTrustHistory(known).join('\n')))
    })
}

function historyCommand(): Command {
  return addAgentClientOptions(new Command('history'))
    .description("show one node's zone changes, oldest first")
    .argument('<node>', NODE)
    .action(async (node: string, options: AgentClientOptions) => {
      const { changes } = await createClientFromOptions(options).trustHistory(node)
      if (options.json === true) printJson(changes)
      else printToStdout(makeCommandsPasteable(historyTable(changes)))
    })
}

function columns(...titles: string[]) {
  return titles.map((title) => ({ title, align: 'left' as const }))
}

function trustTable(nodes: readonly NodeTrustView[]): string {
  return formatTable(
    columns('node', 'zone', 'since', 'right', 'wrong', 'late', 'reputation', 'evidence'),
    nodes.map(({ node, zone, since, seen, reputation, ...more }) => [
      node,
      zone,
      formatUtcMinute(since),
      String(seen.right),
      String(seen.wrong),
      String(seen.late),
      reputation.toFixed(2),
      evidenceOf(more),
    ]),
  )
}

function historyTable(changes: readonly TrustChangeView[]): string {
  return formatTable(
    columns('when', 'zone', 'why'),
    changes.map((change) => [formatUtcMinute(change.at), change.zone, causeOf(change)]),
  )
}

/** Lists the kinds of evidence behind a node's zone and reputation. */
function evidenceOf({ heard, proven }: Pick<NodeTrustView, 'heard' | 'proven'>): string {
  return [
    ...(proven === true ? ['a proof'] : []),
    'own results',
    ...(heard === undefined ? [] : ['what others saw']),
  ].join(', ')
}

const ZONE_EFFECTS: Readonly<Record<TrustZoneView, string>> = {
  trusted: 'gets work',
  monitored: 'gets work',
  quarantined: 'gets no new work',
  isolated: 'gets no new work',
}

/** Formats a node's trust zone, the reason for that zone, and the counts of the node's results and tasks. */
export function formatTrustHistory(known: TrustHistoryView): string[] {
  const { node, zone, since, until, seen, reputation, changes, heard, proven } = known
  const last = changes.at(-1)
  return [
    `node        ${node}`,
    `zone        ${zone} since ${formatUtcMinute(since)}: ${ZONE_EFFECTS[zone]}${until === null ? '' : ` until ${formatUtcMinute(until)}`}`,
    ...(last === undefined ? [] : [`why         ${causeOf(last)}`]),
    ...(known.asked == null ? [] : [`asked       ${rankText(known.asked)}`]),
    `results     ${seen.right} right, ${seen.wrong} wrong`,
    `tasks       ${seen.finished} finished, ${seen.late} late, ${seen.declined} declined, ${formatCount(seen.absent, 'time')} away`,
    ...(heard === undefined
      ? []
      : [
          `others saw  ${Math.round(heard.right)} right, ${Math.round(heard.wrong)} wrong (the median of ${heard.observers} nodes that you trust, 5 at most)`,
        ]),
    ...(proven === true ? ['proof       two documents with its signature, which anybody can check'] : []),
    `reputation  ${reputation.toFixed(2)} of 1`,
  ]
}

const REASONS: Readonly<Record<string, string>> = {
  reliable: 'it nearly always answers',
  unreliable: 'it often gives no answer',
  reputable: 'many of its results were found right',
  unproven: 'few of its results were judged',
  quick: 'it is quick',
  slow: 'it is slow',
}

/** Explains how many other volunteers this node ranks above when work is assigned, and why. */
function rankText({ before, others, reasons, failures }: NonNullable<TrustHistoryView['asked']>): string {
  const rank =
    others === 0 ? 'no other node volunteered' : `before ${before} of ${formatCount(others, 'other')}`
  const why = reasons.flatMap((reason) => REASONS[reason] ?? [])
  const now =
    failures === 0
      ? ''
      : `; one task at a time, because it gave no answer ${formatCount(failures, 'time')} in a row`
  return `${rank}${why.length === 0 ? '' : `: ${why.join(', ')}`}${now}`
}

function causeOf({ cause, task, purpose, against }: TrustChangeView): string {
  const where = task === null ? '' : `: ${taskName(task, purpose)}`
  switch (cause) {
    case 'first-seen':
      return 'computed for this node for the first time'
    case 'right-results':
      return 'gave right results for a long time'
    case 'time':
      return 'the observations are too old to count'
    case 'wrong-result':
      if (against === 0) return `gave a wrong result${where}; this computer ran the task and got another`
      return `gave a wrong result${where}${against === null ? ', which is proven step by step' : `; ${formatCount(against, 'other')} agreed on another`}`
    case 'broken-commitment':
      return `signed two things that contradict each other${where}`
    case 'unlike-itself':
      return "somebody else uses its keys, or it lost its files: see 'askee monitor partners'"
    case 'accepted':
      return 'you dismissed the alarm about it'
    case 'pardoned':
      return 'the node that contradicted it turned out to give wrong results'
    default:
      return escapeTerminalText(cause)
  }
}

/** Names a task for the user, such as "input 1 of campaign …". Inputs are counted from 1, although task IDs count from 0. */
function taskName(task: string, purpose: string | null): string {
  const [campaign = '', index = ''] = task.split('/')
  const of = purpose === null ? '' : ` "${escapeTerminalText(purpose)}"`
  return `input ${Number(index) + 1} of campaign ${campaign.slice(0, 12)}${of}`
}
