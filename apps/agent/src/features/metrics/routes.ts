import type { MarkerService } from '@askee/behavior'
import {
  ALARM_KINDS,
  EXPIRY_KINDS,
  type ExpiryView,
  groupJobs,
  JOB_STATES,
  type nodeRoutes,
  type QueuedJob,
  STALL_CAUSES,
  workStateSchema,
} from '@askee/client'
import type { PersonalityService } from '@askee/personality/node'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { listCampaignsWithTransfers } from '../../http/transfer-views.ts'
import { AGENT_VERSION } from '../../version.ts'
import { summarizeBackups } from '../node/routes.ts'

type Components = Uses<
  | 'alarms'
  | 'backups'
  | 'blocks'
  | 'consents'
  | 'executor'
  | 'expiries'
  | 'governorService'
  | 'keyUsage'
  | 'markers'
  | 'mesh'
  | 'personality'
  | 'requester'
  | 'trust'
  | 'worker'
>

type Sample = readonly [labels: Readonly<Record<string, string>>, value: number | bigint]

const PHASES = ['genesis', 'baseline', 'active'] as const
const gauge = metricFormatter('gauge')
const counter = metricFormatter('counter')

/** Serves Prometheus metrics. They contain counts only, never purposes or names. */
export function createMetricsHandler(components: Components): RouteHandlers<typeof nodeRoutes>['metrics'] {
  return (_request, reply) =>
    reply.type('text/plain; version=0.0.4; charset=utf-8').send(metricsOf(components).join(''))
}

function metricsOf(components: Components): string[] {
  const { init, mesh, worker, requester, consents, blocks, trust, personality, keyUsage } = components
  const { completed, failed, refused, leases, slots, credit } = worker.status()
  const { state } = components.governorService.state()
  const { engine, tier } = components.executor.describe()
  const states = workStateSchema.shape.state.options.map(
    (one): Sample => [{ state: one }, one === state ? 1 : 0],
  )
  const fuel = [...credit.values()].reduce((sum, own) => sum + own, 0n)
  const tasks = leases.filter((lease) => lease.state === 'running')
  const live = consents.list().filter((consent) => consent.live)
  const jobs = groupJobs(listCampaignsWithTransfers(requester))
  const campaigns = jobs.flatMap(({ running }) => running)
  const alarms = components.alarms.list()
  return [
    gauge('askee_info', 'Version and engine.', [[{ version: AGENT_VERSION, engine, tier }, 1]]),
    gauge('askee_state', 'Whether this computer works now: 1 for its state, 0 for the others.', states),
    counter('askee_tasks_completed_total', 'Tasks completed since the agent started.', completed),
    counter('askee_tasks_failed_total', 'Tasks that failed here since the agent started.', failed),
    counter('askee_tasks_refused_total', 'Tasks refused since the agent started.', refused),
    gauge('askee_tasks_running', 'Tasks running now.', tasks.length),
    gauge('askee_slots', 'Tasks that may run at once.', slots),
    counter('askee_credit_fuel_total', 'Agreed work for others, in units of fuel.', fuel),
    gauge('askee_consents_live', 'Consents under which work may be done.', live.length),
    gauge('askee_campaigns_running', 'Running campaigns of this computer.', campaigns.length),
    gauge(
      'askee_alarms',
      'Open alarms, by kind.',
      ALARM_KINDS.map((kind) => [{ kind }, alarms.filter((alarm) => alarm.kind === kind).length]),
    ),
    expiryMetric(components.expiries.list()),
    ...jobMetrics(jobs),
    ...behaviorMetrics(components.markers),
    gauge(
      'askee_nodes_trusted',
      'Computers whose results have been right for a long time.',
      trust.trusted.size,
    ),
    gauge('askee_peers', 'Connected peers.', mesh.peers().length),
    ...networkMetrics(mesh),
    gauge(
      'askee_certificate_alarms',
      "1 if the server's certificate was not renewed.",
      init.certificateProblem?.() === undefined ? 0 : 1,
    ),
    ...personalityMetrics(personality),
    ...backupMetrics(summarizeBackups(components.backups)),
    gauge(
      'askee_key_alarms',
      "Unusual uses of the person's keys in the last week.",
      keyUsage.alarms().length,
    ),
    gauge(
      'askee_storage_bytes',
      'Bytes of stored blocks and results.',
      blocks.size() + requester.storedBytes(),
    ),
    gauge('askee_storage_limit_bytes', 'Storage limit for blocks and results, in bytes.', init.storageBytes),
  ]
}

function expiryMetric(expiries: readonly ExpiryView[]): string {
  const samples = EXPIRY_KINDS.flatMap((kind) =>
    [false, true].map((hasExpired): Sample => {
      const matching = expiries.filter((one) => one.kind === kind && one.hasExpired === hasExpired)
      return [
        { kind, state: hasExpired ? 'past' : 'upcoming' },
        matching.reduce((sum, { count }) => sum + count, 0),
      ]
    }),
  )
  return gauge('askee_expiries', 'Things that expire soon or have just expired, by kind.', samples)
}

function jobMetrics(jobs: readonly QueuedJob[]): string[] {
  const sum = (field: 'tasks' | 'succeeded' | 'failed'): number =>
    jobs.reduce((all, job) => all + job[field], 0)
  return [
    gauge(
      'askee_jobs',
      'Stored jobs of this computer, by state.',
      JOB_STATES.map((state) => [{ state }, jobs.filter((job) => job.state === state).length]),
    ),
    gauge(
      'askee_jobs_stalled',
      'Jobs that cannot advance, by cause.',
      STALL_CAUSES.map((cause) => [{ cause }, jobs.filter((job) => job.stalled === cause).length]),
    ),
    gauge('askee_job_tasks', 'Tasks of the stored jobs, by outcome.', [
      [{ outcome: 'succeeded' }, sum('succeeded')],
      [{ outcome: 'failed' }, sum('failed')],
      [{ outcome: 'none' }, sum('tasks') - sum('succeeded') - sum('failed')],
    ]),
  ]
}

/** Metrics of the node's places and, on a relay, of its circuits and traffic. */
function networkMetrics(mesh: Components['mesh']): string[] {
  const { limit, refused } = mesh.connectionStats()
  const relay = mesh.relayStats()
  const places = [
    gauge('askee_peers_limit', 'Peers that may be connected at once.', limit),
    counter(
      'askee_peers_refused_total',
      'Peers that were refused or evicted because the computer was full.',
      refused,
    ),
  ]
  if (relay === undefined) return places
  return [
    ...places,
    gauge('askee_relay_reservations', 'Peers that can be reached through this relay.', relay.reservations),
    gauge('askee_relay_circuits', 'Open connections through this relay.', relay.circuits),
    counter(
      'askee_relay_circuits_opened_total',
      'Connections opened through this relay.',
      relay.circuitsOpened,
    ),
    counter(
      'askee_relay_circuits_refused_total',
      'Connections refused because this relay carried too many.',
      relay.circuitsRefused,
    ),
    counter('askee_relay_bytes_total', 'Bytes forwarded, in both directions together.', relay.bytes),
  ]
}

/** Metrics of the personality, its partners and the replication of its fragments. */
function personalityMetrics(personality: PersonalityService): string[] {
  const sides = personality.partners().map(({ trust }) => Math.sign(trust - 0.5))
  const { found, changes, loading } = personality.counts()
  const { own, others } = personality.view().fragments
  const seconds = Number(loading.toFixed(6))
  return [
    gauge(
      'askee_partners',
      'Agents that this one has worked with, by its trust in them: below 0.5, at 0.5, above.',
      ['low', 'open', 'high'].map((trust, i) => [{ trust }, sides.filter((side) => side === i - 1).length]),
    ),
    gauge(
      'askee_personality_load_seconds',
      'Time that the personality took to load when the agent started.',
      seconds,
    ),
    counter(
      'askee_partners_found_total',
      'Partners that were looked up, by where they were found: in memory (hot, warm) or on disk (cold).',
      Object.entries(found).map(([tier, count]) => [{ tier }, count]),
    ),
    counter(
      'askee_partners_changes_total',
      'Interactions that changed the relationship with a partner.',
      changes,
    ),
    gauge(
      'askee_fragments_kept',
      'Computers that keep a fragment of this personality, from which it can be found again.',
      own.map(({ kind, holders }) => [{ kind }, holders.length]),
    ),
    gauge(
      'askee_fragments_wanted',
      'Computers that should keep a fragment of this personality.',
      own.map(({ kind, wanted }) => [{ kind }, wanted]),
    ),
    gauge('askee_fragments_others_bytes', 'Memory used by the fragments of other computers.', others.bytes),
  ]
}

/** Empty if there is no backup target. */
function backupMetrics({ places, newest, alarms }: ReturnType<typeof summarizeBackups>): string[] {
  if (places === 0) return []
  const seconds = (newest ?? 0) / 1000
  return [
    gauge('askee_backup_newest_seconds', 'When the newest backup was made, in seconds since 1970.', seconds),
    gauge('askee_backup_alarms', 'Places whose backup is too old or cannot be restored.', alarms.length),
  ]
}

/** Metrics of behavioral markers. Empty if they are disabled. */
function behaviorMetrics(markers: MarkerService | null): string[] {
  if (markers === null) return []
  const { marked, verified, unusual, alarms, falseAlarms, seconds } = markers.counts()
  const partners = markers.partners()
  const phases = PHASES.map(
    (phase): Sample => [{ phase }, partners.filter((one) => one.phase === phase).length],
  )
  const odd = partners.filter((one) => one.odd !== null)
  const total = (name: string, help: string, value: number) =>
    counter(`askee_behavior_${name}_total`, help, value)
  return [
    total(
      'messages_marked',
      'Messages sent with behavioral markers that only the partner can predict.',
      marked,
    ),
    total('messages_verified', 'Messages whose behavior was compared with that of the partner.', verified),
    total('messages_unusual', 'Messages that did not match the behavior of the partner.', unusual),
    total(
      'verification_seconds',
      'Time spent verifying the behavior of messages.',
      Number(seconds.toFixed(6)),
    ),
    total('alarms', 'Impostors and copies of partners that were noticed.', alarms),
    total('false_alarms', 'Alarms that a person marked as false.', falseAlarms),
    gauge('askee_behavior_partners', 'Partners, by how well their behavior is known.', phases),
    gauge(
      'askee_behavior_partners_odd',
      'Partners that send unusual kinds or numbers of messages.',
      odd.length,
    ),
  ]
}

/** Returns a function that formats a metric in the text format of Prometheus 0.0.4. */
function metricFormatter(type: 'gauge' | 'counter') {
  return (name: string, help: string, values: number | bigint | readonly Sample[]): string => {
    const samples: readonly Sample[] = typeof values === 'object' ? values : [[{}, values]]
    const lines = samples.map(([labels, value]) => {
      const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escaped(text)}"`)
      return `${name}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${value}\n`
    })
    return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`
  }
}

function escaped(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')
}
