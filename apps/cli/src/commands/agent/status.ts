import type { ConsentView, NodeStatusView, ParanoidModeView } from '@askee/client'
import { shortNodeId } from '@askee/core/text'
import { Command } from 'commander'
import { formatOptions } from '../../background/saved-options.ts'
import { formatCount } from '../../terminal/count.ts'
import { createDetailsOption, tailorTo } from '../../terminal/details.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printToStdout } from '../../terminal/output.ts'
import { formatUtcMinute } from '../../terminal/time.ts'
import { formatTransfer } from '../../terminal/transfers.ts'
import { explainFleetAlert, formatAlarms } from '../alarms/format.ts'
import { type ClientOptions, createClient } from '../client.ts'
import { formatDamageNotices } from '../data/damage.ts'
import { STALL_LABELS } from '../jobs/waiting.ts'
import { formatVolunteerWarnings } from '../trust/volunteer-warnings.ts'
import { formatWorkObstacles } from '../volunteer/work-state.ts'
import { formatBootstrapPeers } from './bootstrap-peers.ts'
import { formatExpiries } from './expiries.ts'
import { describeBlockedPeers } from './peer-paths.ts'

/** Maximum number of peers, consents, leases or campaigns that are listed. */
const MAX_LISTED = 8

export function createStatusCommand(): Command {
  return new Command('status')
    .description('show consents, tasks, jobs, peers and credit of the agent')
    .option('--data <directory>', 'data directory of the agent')
    .option('--control <socket>', 'control socket of the agent')
    .option('--id', "print only this computer's id, for others to name as --requester")
    .addOption(createDetailsOption())
    .option('--json', 'print one object')
    .action(async (options: ClientOptions & { id?: boolean }) => {
      const client = createClient(options)
      const status = await client.status(undefined, options.json === true ? undefined : MAX_LISTED)
      const { mode } = await client.mode()
      if (options.json === true) return printJson({ ...status, mode })
      if (options.id === true) return printToStdout(status.node)
      const consents = status.consents.suspended === 0 ? [] : await client.consents()
      // A consent that an alarm has suspended is resumed by answering that alarm.
      const suspects = new Set(status.alarms.map(({ node }) => node))
      const suspended = consents.filter(
        ({ phase, requester }) => phase === 'suspended' && !suspects.has(requester),
      )
      const obstacles = formatWorkObstacles(await client.state())
      const alert = mode === 'normal' ? undefined : await explainFleetAlert(client)
      const lines = statusLines(status, mode, suspended, obstacles, alert)
      printToStdout(makeCommandsPasteable(tailorTo('stdout', lines.join('\n'))))
    })
}

type Mode = ParanoidModeView['mode']

function statusLines(
  status: NodeStatusView,
  mode: Mode,
  suspended: readonly ConsentView[],
  obstacles: readonly string[],
  fleetAlert: string | undefined,
): string[] {
  const { worker, executor, storage, deviceKey } = status
  const megabytes = (storage.maxBytes / 1e6).toFixed(0)
  return [
    `node      ${status.node}`,
    `owner     ${status.owner}`,
    ...(mode === 'normal'
      ? []
      : [
          `MODE      paranoid: ${fleetAlert ?? 'nothing is computed or requested until askee keys paranoid leave'}`,
        ]),
    `keys      ${deviceKey.provider}, ${deviceKey.protects}`,
    ...formatOptions(status.options ?? []).map(
      (option, i) => `${(i === 0 ? 'options' : '').padEnd(10)}${escapeTerminalText(option)}`,
    ),
    ...formatConnections(status),
    ...pathLines(status),
    ...formatBootstrapPeers(status.firstPeers, status.connections.open, 10),
    ...status.listenProblems.map((problem) => `NETWORK   ${escapeTerminalText(problem)}`),
    ...(status.certificateProblem === undefined
      ? []
      : [`ALARM     ${escapeTerminalText(status.certificateProblem)}`]),
    `executor  ${executor.name}: ${executor.engine} ${executor.engineVersion}, containment "${executor.tier}"`,
    ...(executor.reason === undefined ? [] : [`          ${executor.reason}`]),
    ...consentLines(status.consents),
    ...formatSuspendedConsents(suspended),
    `tasks     ${worker.completed} completed, ${worker.failed} failed, ${worker.refused} refused since the agent started`,
    ...obstacles.map((text) => `WORK      ${text}`),
    ...processorLines(worker),
    ...leaseLines(worker.leases),
    ...(status.transfers ?? []).map((transfer) => `transfer  ${formatTransfer(transfer)}`),
    ...campaignLines(status.campaigns, mode),
    `storage   ${(storage.bytes / 1e6).toFixed(1)} of ${megabytes} MB`,
    ...trafficLines(status.traffic),
    ...(status.stayAwake === undefined ? [] : [`sleep     ${SLEEP_WORDS[status.stayAwake]}`]),
    ...formatDamageNotices(status.damage).map((text) => `DAMAGE    ${text}`),
    ...backupLines(status.backups),
    ...auditLines(status.audit),
    ...Object.entries(worker.credit).map(([requester, fuel]) => `credit    ${fuel} fuel from ${requester}`),
    ...formatAlarms(status.alarms),
    ...formatVolunteerWarnings(status.volunteerWarnings),
    ...formatExpiries(status.expiries),
  ]
}

/** Formats the number of peers and its limit, with a warning if the node has been full. */
export function formatConnections({ connections }: Pick<NodeStatusView, 'connections'>): string[] {
  const { open, limit, refused, lastRefusedAt, remedy } = connections
  const count = `peers     ${open} of at most ${limit}`
  if (lastRefusedAt === null) return [count]
  return [
    count,
    `FULL      this computer turned peers away ${formatCount(refused, 'time')}, last at ${formatUtcMinute(lastRefusedAt)}`,
    `          ${escapeTerminalText(remedy)}`,
  ]
}

/** Formats whether each peer is direct or relayed, and why. */
function pathLines(status: NodeStatusView): string[] {
  const { paths, connections, stunServers } = status
  const more = connections.open - paths.length
  const blocked = describeBlockedPeers(status)
  return [
    ...paths.map(({ node, text }) => `          ${shortNodeId(node)}  ${escapeTerminalText(text)}`),
    ...(more > 0 ? [`          and ${more} more: askee status --json`] : []),
    ...stunServers.map((server) => `          STUN server ${escapeTerminalText(server)}`),
    ...(blocked === undefined ? [] : [`NETWORK   ${blocked}`]),
  ]
}

/** Formats the consent counts, and each live consent with its requester, purpose and expiry. */
function consentLines({ live, suspended, open, over }: NodeStatusView['consents']): string[] {
  const counts = [
    `${live.length} live`,
    ...(suspended === 0 ? [] : [`${suspended} suspended`]),
    ...(open === 0 ? [] : [`${formatCount(open, 'invitation')} to answer`]),
    `${over} over`,
  ]
  const nobody = live.length === 0 ? ': nothing is computed for anybody' : ''
  return [
    `consents  ${counts.join(', ')}${nobody}`,
    ...listSome(live, 'askee consent list', ({ id, requester, purpose, expires, running, use }) => [
      `          ${id.slice(0, 8)}  ${running === 0 ? 'nothing runs' : `${formatCount(running, 'task')} running`} for ${shortNodeId(requester)}, "${escapeTerminalText(purpose)}", until ${formatUtcMinute(expires)}`,
      `                    ${formatUsage(use)}`,
    ]),
  ]
}

/** Lists the suspended consents, each with the command that resumes it. */
export function formatSuspendedConsents(
  consents: readonly Pick<ConsentView, 'id' | 'requester' | 'purpose'>[],
): string[] {
  return listSome(consents, 'askee consent list', ({ id, requester, purpose }) => [
    `          ${id.slice(0, 8)}  suspended for ${shortNodeId(requester)}, "${escapeTerminalText(purpose)}": askee consent resume ${id.slice(0, 8)}`,
  ])
}

/** Formats a consent's resource usage, with each value beside its limit. */
function formatUsage(use: NonNullable<NodeStatusView['consents']['live'][number]['use']>): string {
  const { processor, memoryBytes, storageBytes, bytesPerSecond } = use
  const of = ({ used, allowed }: typeof processor, unit: number): string =>
    `${decimal(used / unit)} of ${decimal(allowed / unit)}`
  return [
    `a task takes ${of(processor, 1)} % of a processor and ${of(memoryBytes, 1_048_576)} MiB`,
    `all ${of(storageBytes, 1e6)} MB on disk and ${of(bytesPerSecond, 125_000)} Mbit/s`,
  ].join(', ')
}

const SLEEP_WORDS = {
  held: 'prevented while it works',
  off: 'allowed, because nothing runs',
  battery: 'allowed, because it is on battery',
  unavailable: 'cannot be prevented on this system: turn it off in the power settings',
} as const

function trafficLines(traffic: NodeStatusView['traffic']): string[] {
  const { monthBytes, previousMonthBytes, totalBytes, capBytes } = traffic
  const size = (bytes: number): string =>
    bytes < 1e9 ? `${decimal(bytes / 1e6)} MB` : `${decimal(bytes / 1e9)} GB`
  const cap = capBytes === null ? 'no cap' : `cap ${size(capBytes)}`
  return [
    `traffic   ${size(monthBytes)} this month (${cap}), ${size(previousMonthBytes)} last month, ${size(totalBytes)} in all, as a volunteer`,
  ]
}

function processorLines({ processor }: NodeStatusView['worker']): string[] {
  const { used, allowed } = processor
  return [`processor ${decimal(used)} % of all processors taken, ${decimal(allowed)} % allowed now`]
}

/** Formats a number with up to two decimals, and with fewer for larger values. */
function decimal(value: number): string {
  return String(Number(value.toFixed(value < 10 ? 2 : value < 100 ? 1 : 0)))
}

function leaseLines(leases: NodeStatusView['worker']['leases']): string[] {
  return listSome(leases, 'askee status --json', ({ state, task, requester }) => [
    `          ${state.padEnd(9)} ${short(task)} for ${shortNodeId(requester)}`,
  ])
}

/** Formats the campaign counts, and the progress of each running campaign. */
function campaignLines({ running, over }: NodeStatusView['campaigns'], mode: Mode): string[] {
  if (running.length + over === 0) return []
  return [
    `campaigns ${running.length} ${mode === 'normal' ? 'running' : 'frozen'}, ${over} over`,
    ...listSome(
      running,
      'askee jobs',
      ({
        id,
        held,
        stalled,
        outcomes,
        accepted,
        provisional,
        tasks,
        volunteers,
        purpose,
        stranded,
        transfers = [],
      }) => [
        `          ${id.slice(0, 12)}  ${stalled ? `${STALL_LABELS[stalled]}, ` : held ? 'held, ' : ''}${accepted} of ${formatCount(tasks, 'task')} accepted, ${outcomes?.failed ? `${outcomes.failed} failed, ` : ''}${provisional === 0 ? '' : `${provisional} provisional, `}${formatCount(volunteers.ready, 'volunteer')}, "${escapeTerminalText(purpose)}"`,
        ...(stranded ? [`            no present volunteer can finish ${formatCount(stranded, 'task')}`] : []),
        ...transfers.map((transfer) => `            ${formatTransfer(transfer)}`),
      ],
    ),
  ]
}

/** Formats the first items, and names the `command` that lists the rest. */
function listSome<T>(items: readonly T[], command: string, format: (item: T) => string[]): string[] {
  const lines = items.slice(0, MAX_LISTED).flatMap(format)
  if (items.length > MAX_LISTED) lines.push(`          and ${items.length - MAX_LISTED} more: ${command}`)
  return lines
}

function backupLines(backups: NodeStatusView['backups']): string[] {
  const { places, newest } = backups
  return [
    places === 0
      ? 'backups   none: askee recovery use PLACE'
      : `backups   in ${formatCount(places, 'place')}, ${newest === null ? 'none made yet' : `the newest from ${formatUtcMinute(newest)}`}`,
  ]
}

/** Formats the audit log's size and cosignatures, and the proofs against other nodes. */
function auditLines({ entries, cosigned, contradicted }: NodeStatusView['audit']): string[] {
  const seen =
    cosigned === null
      ? 'no witness has seen it'
      : `the first ${cosigned.size} cosigned by ${cosigned.by.length}`
  return [
    `audit     ${formatCount(entries, 'entry', 'entries')}, ${seen}`,
    ...listSome(contradicted, 'askee status --json', ({ node, text }) => [
      `peer      ${node}: ${escapeTerminalText(text)}`,
    ]),
  ]
}

function short(id: string): string {
  return id.length > 20 ? `${id.slice(0, 8)}…${id.slice(-8)}` : id
}
