import { join } from 'node:path'
import type {
  NodeTrustView,
  TrustChangeView,
  TrustHistoryView,
  TrustSummaryView,
  TrustZoneView,
} from '@askee/client'
import { shellQuote } from '@askee/core'
import { explainZoneChange, findByCode } from '@askee/dashboard/english'
import type { ExecutorPolicy } from '@askee/sandbox'
import type { ZoneChangeCause } from '@askee/trust'
import type { RankReason } from '@askee/trust/routing'
import { Command } from 'commander'
import { actAsOwner } from '../../background/owner.ts'
import { formatCount } from '../../terminal/count.ts'
import { showsDetails, tailorTo } from '../../terminal/details.ts'
import { makeCommandsPasteable, printNpxHint } from '../../terminal/hints.ts'
import {
  escapeTerminalText,
  type JsonOption,
  printJson,
  printResult,
  printToStdout,
} from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { formatUtcMinute } from '../../terminal/time.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { readFileArgument, writeFileArgument } from '../files.ts'
import { SYSTEM_COMPONENTS, withExecutor } from '../jobs/local-executor.ts'
import { createExecutorOption, defaultDataDirectory } from '../options.ts'
import {
  createDismissCommand,
  createFollowCommand,
  createNoticesCommand,
  createPublishCommand,
  createUnfollowCommand,
} from './trust-notices.ts'

/** With more nodes than this, the list is summarized, and nodes that get no work come first. */
const MAX_LISTED = 50

export function createTrustCommand(): Command {
  return new Command('trust')
    .description('show which computers computed for this one, and how far each is trusted (default: list)')
    .addCommand(listCommand(), { isDefault: true })
    .addCommand(showCommand())
    .addCommand(historyCommand())
    .addCommand(createNoticesCommand())
    .addCommand(createFollowCommand())
    .addCommand(createUnfollowCommand())
    .addCommand(createDismissCommand())
    .addCommand(createPublishCommand())
    .addCommand(createExportProofCommand())
    .addCommand(createVerifyProofCommand())
}

function listCommand(): Command {
  return createClientCommand('list')
    .description('list the computers that computed for this one, most recent first')
    .option('--all', `list all computers, even if there are more than ${MAX_LISTED}`)
    .action(async (options: ClientOptions & { all?: boolean }) => {
      const client = createClient(options)
      if (options.json !== true && options.all !== true) {
        const summary = await client.trustSummary(MAX_LISTED)
        if (countNodes(summary) > MAX_LISTED)
          return printToStdout(makeCommandsPasteable(formatTrustSummary(summary)))
      }
      const nodes = await client.trust()
      printResult(options, nodes, nodes.length === 0 ? 'nobody has computed for you yet' : trustTable)
    })
}

function countNodes({ zones }: TrustSummaryView): number {
  return Object.values(zones).reduce((sum, count) => sum + count, 0)
}

function formatTrustSummary(summary: TrustSummaryView): string {
  const { zones, nodes } = summary
  const counts = Object.entries(zones).map(([zone, count]) => `${count} ${zone}`)
  return [
    `${countNodes(summary)} computers: ${counts.join(', ')}`,
    '',
    trustTable(nodes),
    `and ${countNodes(summary) - nodes.length} more: askee trust list --all`,
  ].join('\n')
}

const COMPUTER_HELP = 'its id, or a unique part of it'

function showCommand(): Command {
  return createClientCommand('show')
    .description("show one computer's zone and the reason for it")
    .argument('<computer>', COMPUTER_HELP)
    .action(async (node: string, options: ClientOptions) => {
      const known = await createClient(options).trustHistory(node)
      printResult(options, known, () => makeCommandsPasteable(formatTrustHistory(known).join('\n')))
    })
}

function historyCommand(): Command {
  return createClientCommand('history')
    .description("show one computer's zone changes, oldest first")
    .argument('<computer>', COMPUTER_HELP)
    .action(async (node: string, options: ClientOptions) => {
      const { changes } = await createClient(options).trustHistory(node)
      printResult(options, changes, () => makeCommandsPasteable(historyTable(changes)))
    })
}

/** People see no score of an excluded node, because uptime and finished tasks would rank a liar above a newcomer. */
function showsRank(zone: TrustZoneView, isDetailed: boolean): boolean {
  return isDetailed || (zone !== 'quarantined' && zone !== 'isolated')
}

function trustTable(nodes: readonly NodeTrustView[]): string {
  return formatTable(
    ['computer', 'zone', 'since', 'right', 'wrong', 'late', 'reputation', 'evidence'],
    nodes.map(({ node, zone, since, seen, reputation, ...more }) => [
      node,
      zone,
      formatUtcMinute(since),
      String(seen.right),
      String(seen.wrong),
      String(seen.late),
      showsRank(zone, showsDetails('stdout')) ? reputation.toFixed(2) : 'no work',
      evidenceOf(more),
    ]),
  )
}

function historyTable(changes: readonly TrustChangeView[]): string {
  const rows = changes.map((change) => [formatUtcMinute(change.at), change.zone, causeOf(change)])
  return formatTable(['when', 'zone', 'why'], rows)
}

/** Lists the kinds of evidence behind a node's zone and reputation. */
function evidenceOf({ heard, proven, audits }: Pick<NodeTrustView, 'heard' | 'proven' | 'audits'>): string {
  if (audits !== undefined) return 'a notice'
  return `${proven === true ? 'a proof, ' : ''}own results${heard === undefined ? '' : ', what others saw'}`
}

const ZONE_EFFECTS: Readonly<Record<TrustZoneView, string>> = {
  trusted: 'gets work',
  monitored: 'gets work',
  quarantined: 'gets no new work',
  isolated: 'gets no new work',
}

/** Formats a node's trust zone, the reason for that zone, and the counts of the node's results and tasks. */
export function formatTrustHistory(known: TrustHistoryView, isDetailed = showsDetails('stdout')): string[] {
  const { node, zone, since, until, seen, reputation, changes, heard, proven, audits } = known
  const isRanked = showsRank(zone, isDetailed)
  const last = changes.at(-1)
  const othersSaw =
    heard &&
    `others saw  ${Math.round(heard.right)} right, ${Math.round(heard.wrong)} wrong (the median of ${heard.observers} computers that you trust, 5 at most)`
  return [
    `computer    ${node}`,
    `zone        ${zone} since ${formatUtcMinute(since)}: ${ZONE_EFFECTS[zone]}${until === null ? '' : ` until ${formatUtcMinute(until)}`}`,
    ...(last === undefined ? [] : [`why         ${causeOf(last)}`]),
    ...(audits === undefined
      ? []
      : [`audits      ${audits.passed} passed; ${audits.required} end the quarantine`]),
    ...(known.asked == null || !isRanked ? [] : [`routing     ${rankText(known.asked)}`]),
    `results     ${seen.right} right, ${seen.wrong} wrong`,
    `tasks       ${seen.finished} finished, ${seen.late} late, ${seen.declined} declined, ${formatCount(seen.absent, 'time')} away`,
    ...(othersSaw === undefined ? [] : [othersSaw]),
    ...(proven === true ? ['proof       two documents with its signature, which anybody can check'] : []),
    `reputation  ${isRanked ? `${reputation.toFixed(2)} of 1` : 'none while it gets no work'}`,
  ]
}

const REASONS: Readonly<Record<string, string>> = {
  reliable: 'it nearly always answers',
  unreliable: 'it often gives no answer',
  reputable: 'many of its results were found right',
  unproven: 'few of its results were judged',
  quick: 'it is quick',
  slow: 'it is slow',
} satisfies Record<RankReason, string>

/** Explains how many other volunteers this node ranks above when work is assigned, and why. */
function rankText({ before, others, reasons, failures }: NonNullable<TrustHistoryView['asked']>): string {
  const rank =
    others === 0
      ? 'no other computer volunteered'
      : `gets tasks before ${before} of ${formatCount(others, 'other volunteer')}`
  const why = reasons.flatMap((reason) => REASONS[reason] ?? [])
  const now =
    failures === 0
      ? ''
      : `; one task at a time, because it gave no answer ${formatCount(failures, 'time')} in a row`
  return `${rank}${why.length === 0 ? '' : `: ${why.join(', ')}`}${now}`
}

const CAUSE_COMMANDS = {
  'unlike-itself': "See 'askee monitor partners'.",
  behavior: "See 'askee monitor partners'.",
  notice: "See 'askee trust notices'.",
} satisfies Partial<Record<ZoneChangeCause, string>>

function causeOf({ cause, isExpiry, task, purpose, against }: TrustChangeView): string {
  return [
    escapeTerminalText(explainZoneChange(isExpiry ? 'expired' : cause)),
    task !== null && `${taskName(task, purpose)}.`,
    cause === 'wrong-result' && formatRefutation(against),
    findByCode(CAUSE_COMMANDS, cause),
  ]
    .filter(Boolean)
    .join(' ')
}

function formatRefutation(against: number | null): string {
  if (against === null) return 'That is proven step by step.'
  if (against === 0) return 'Your computer ran the task and got another result.'
  return `${formatCount(against, 'other')} agreed on another result.`
}

/** Names a task for the user, such as "Input 1 of job …". Inputs are counted from 1, although task IDs count from 0. */
function taskName(task: string, purpose: string | null): string {
  const [campaign = '', index = ''] = task.split('/')
  const of = purpose === null ? '' : ` "${escapeTerminalText(purpose)}"`
  return `Input ${Number(index) + 1} of job ${campaign.slice(0, 12)}${of}`
}

function createExportProofCommand(): Command {
  return createClientCommand('proof')
    .description('write a proof, which anybody can check, that a computer gave a wrong result')
    .argument('<computer>', COMPUTER_HELP)
    .argument('<file>', 'where to write it')
    .action(async (node: string, file: string, options: ClientOptions) => {
      const proof = await createClient(options).fraudProof(node)
      await writeFileArgument(file, proof)
      if (options.json === true) return printJson({ file, bytes: proof.byteLength })
      const check = `askee trust verify ${shellQuote(file)}`
      printNpxHint(`${file}: ${proof.byteLength} bytes. Anybody can check it with: ${check}`)
    })
}

type VerifyOptions = JsonOption & { readonly data: string; readonly executor: ExecutorPolicy }

const JSON_START = '{'.charCodeAt(0)

function createVerifyProofCommand(): Command {
  return new Command('verify')
    .description(
      'check a proof that a computer lied (reruns the disputed step in the local sandbox) or that it knows an answer (submit --prove); needs no agent',
    )
    .argument('<file>', 'file written by `askee trust proof`, or a result of a job with --prove')
    .option('--data <directory>', 'data directory in which o1js was installed', defaultDataDirectory())
    .addOption(createExecutorOption())
    .option('--json', 'print one object')
    .action(async (file: string, options: VerifyOptions) => {
      const bytes = await readFileArgument(file)
      if (bytes[0] === JSON_START) return verifyAnswer(bytes, options)
      const { verifyFraudProof } = await import('@askee/compute-protocol/disputes/proof')
      const { node, campaign, input } = await withExecutor(options.executor, (executor) =>
        verifyFraudProof(bytes, executor),
      )
      const { requester, purpose, module } = campaign.manifest
      const found = { node, campaign: campaign.id, requester, purpose, module, input }
      if (options.json === true) return printJson(found)
      printToStdout(`proven    ${node} signed a step that the task does not produce`)
      printToStdout(
        tailorTo('stdout', `campaign  ${campaign.id} "${escapeTerminalText(purpose)}" of ${requester}`),
      )
      printToStdout(`module    ${module}`)
      printToStdout(`input     ${input}`)
    })
}

/** Verifies a zero-knowledge proof, but not which node made it: only the requester has the node's signature. */
async function verifyAnswer(answer: Uint8Array, { data, json }: VerifyOptions): Promise<void> {
  const { readProofClaim, createProver } = await import('@askee/compute-protocol/proofs')
  const claim = readProofClaim(answer)
  // The prover caches its keys in the data directory.
  await actAsOwner(data)
  const prover = createProver(SYSTEM_COMPONENTS, join(data, 'proofs'))
  await prover.verifyZKProof(claim, answer, new AbortController().signal)
  const { node, campaign, task, deadline } = claim
  const number = Buffer.from(claim.input).toString()
  if (json === true) return printJson({ node, number, campaign, task, deadline })
  printToStdout(
    `proven    whoever made this knew two numbers greater than 1 whose product is ${escapeTerminalText(number)}`,
  )
  printToStdout(`made for  ${escapeTerminalText(node)}`)
  printToStdout(tailorTo('stdout', `campaign  ${escapeTerminalText(campaign)}, task ${task}`))
}
