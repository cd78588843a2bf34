import type { MarkerService } from '@askee/behavior'
import type { nodeRoutes } from '@askee/client'
import type { PersonalityService } from '@askee/personality/node'
import type { RouteHandlers } from '../../http/register-routes.ts'
import type { BehaviorRouteComponents } from '../behavior/routes.ts'
import { type NodeRouteComponents, summarizeBackups } from '../node/routes.ts'
import type { PersonalityRouteComponents } from '../personality/routes.ts'

export interface MetricsRouteComponents
  extends NodeRouteComponents,
    PersonalityRouteComponents,
    BehaviorRouteComponents {}

interface Metric {
  readonly name: string
  readonly type: 'gauge' | 'counter'
  readonly help: string
  readonly samples: readonly (readonly [labels: Readonly<Record<string, string>>, value: number | bigint])[]
}

const PHASES = ['genesis', 'baseline', 'active'] as const
const STATES = ['working', 'waiting', 'paused', 'finishing', 'unused'] as const

/** Serves Prometheus metrics. They contain counts only, never purposes or names. */
export function createMetricsHandler(
  components: MetricsRouteComponents,
): RouteHandlers<typeof nodeRoutes>['metrics'] {
  return (_request, reply) =>
    reply
      .type('text/plain; version=0.0.4; charset=utf-8')
      .send(metricsOf(components).map(formatMetric).join(''))
}

function metricsOf(components: MetricsRouteComponents): readonly Metric[] {
  const { mesh, worker, requester, consents, executor, blocks, governorService, storageBytes, version } =
    components
  const { completed, failed, refused, leases, slots, credit } = worker.status()
  const { state } = governorService.state()
  const { engine, tier } = executor.describe()
  const one = (name: string, type: Metric['type'], help: string, value: number | bigint): Metric => ({
    name,
    type,
    help,
    samples: [[{}, value]],
  })
  const fuel = [...credit.values()].reduce((sum, own) => sum + own, 0n)
  return [
    {
      name: 'askee_info',
      type: 'gauge',
      help: 'Version and engine.',
      samples: [[{ version, engine, tier }, 1]],
    },
    {
      name: 'askee_state',
      type: 'gauge',
      help: 'Whether this machine works now: 1 for its state, 0 for the others.',
      samples: STATES.map((name) => [{ state: name }, name === state ? 1 : 0]),
    },
    one('askee_tasks_completed_total', 'counter', 'Tasks completed since the agent started.', completed),
    one('askee_tasks_failed_total', 'counter', 'Tasks that failed here since the agent started.', failed),
    one('askee_tasks_refused_total', 'counter', 'Tasks refused since the agent started.', refused),
    one(
      'askee_tasks_running',
      'gauge',
      'Tasks running now.',
      leases.filter((one) => one.state === 'running').length,
    ),
    one('askee_slots', 'gauge', 'Tasks that may run at once.', slots),
    one('askee_credit_fuel_total', 'counter', 'Agreed work for others, in units of fuel.', fuel),
    one(
      'askee_consents_live',
      'gauge',
      'Consents under which work may be done.',
      consents.list().filter(({ live }) => live).length,
    ),
    one(
      'askee_campaigns_running',
      'gauge',
      'Running campaigns of this node.',
      requester.list().filter((own) => own.state === 'running').length,
    ),
    ...behaviorMetrics(components.markers),
    one(
      'askee_nodes_trusted',
      'gauge',
      'Nodes whose results have been right for a long time.',
      components.trust.trusted.size,
    ),
    one('askee_peers', 'gauge', 'Connected peers.', mesh.peers().length),
    {
      name: 'askee_partners',
      type: 'gauge',
      help: 'Agents that this one has worked with, by its trust in them: below 0.5, at 0.5, above.',
      samples: [-1, 0, 1].map((side) => [
        { trust: ['low', 'open', 'high'][side + 1] as string },
        components.personality.partners().filter(({ trust }) => Math.sign(trust - 0.5) === side).length,
      ]),
    },
    ...personalityMetrics(components.personality),
    ...backupMetrics(summarizeBackups(components.backups)),
    one(
      'askee_key_alarms',
      'gauge',
      "Unusual uses of the person's keys in the last week.",
      components.keyUsage.alarms().length,
    ),
    one('askee_storage_bytes', 'gauge', 'Bytes of stored blocks.', blocks.size()),
    one('askee_storage_limit_bytes', 'gauge', 'Storage limit for blocks, in bytes.', storageBytes),
  ]
}

/** Metrics of the personality and the replication of its fragments. */
function personalityMetrics(personality: PersonalityService): readonly Metric[] {
  const { found, changes, loading } = personality.counts()
  const { own, others } = personality.view().fragments
  return [
    {
      name: 'askee_personality_load_seconds',
      type: 'gauge',
      help: 'Time that the personality took to load when the agent started.',
      samples: [[{}, Number(loading.toFixed(6))]],
    },
    {
      name: 'askee_partners_found_total',
      type: 'counter',
      help: 'Partners that were looked up, by where they were found: in memory (hot, warm) or on disk (cold).',
      samples: Object.entries(found).map(([tier, count]) => [{ tier }, count]),
    },
    {
      name: 'askee_partners_changes_total',
      type: 'counter',
      help: 'Interactions that changed the relationship with a partner.',
      samples: [[{}, changes]],
    },
    {
      name: 'askee_fragments_kept',
      type: 'gauge',
      help: 'Nodes that keep a fragment of this personality, from which it can be found again.',
      samples: own.map(({ kind, holders }) => [{ kind }, holders.length]),
    },
    {
      name: 'askee_fragments_wanted',
      type: 'gauge',
      help: 'Nodes that should keep a fragment of this personality.',
      samples: own.map(({ kind, wanted }) => [{ kind }, wanted]),
    },
    {
      name: 'askee_fragments_others_bytes',
      type: 'gauge',
      help: 'Memory used by the fragments of other nodes.',
      samples: [[{}, others.bytes]],
    },
  ]
}

/** Empty if there is no backup target. */
function backupMetrics({ places, newest, alarms }: ReturnType<typeof summarizeBackups>): readonly Metric[] {
  if (places === 0) return []
  const gauge = (name: string, help: string, value: number): Metric => ({
    name: `askee_backup_${name}`,
    type: 'gauge',
    help,
    samples: [[{}, value]],
  })
  return [
    gauge('newest_seconds', 'When the newest backup was made, in seconds since 1970.', (newest ?? 0) / 1000),
    gauge('alarms', 'Places whose backup is too old or cannot be restored.', alarms.length),
  ]
}

/** Metrics of behavioral markers. Empty if they are disabled. */
function behaviorMetrics(markers: MarkerService | null): readonly Metric[] {
  if (markers === null) return []
  const { marked, verified, unusual, alarms, falseAlarms, seconds } = markers.counts()
  const partners = markers.partners()
  const counter = (name: string, help: string, value: number): Metric => ({
    name: `askee_behavior_${name}`,
    type: 'counter',
    help,
    samples: [[{}, value]],
  })
  return [
    counter(
      'messages_marked_total',
      'Messages sent with behavioral markers that only the partner can predict.',
      marked,
    ),
    counter(
      'messages_verified_total',
      'Messages whose behavior was compared with that of the partner.',
      verified,
    ),
    counter('messages_unusual_total', 'Messages that did not match the behavior of the partner.', unusual),
    counter(
      'verification_seconds_total',
      'Time spent verifying the behavior of messages.',
      Number(seconds.toFixed(6)),
    ),
    counter('alarms_total', 'Impostors and copies of partners that were noticed.', alarms),
    counter('false_alarms_total', 'Alarms that a person marked as false.', falseAlarms),
    {
      name: 'askee_behavior_partners',
      type: 'gauge',
      help: 'Partners, by how well their behavior is known.',
      samples: PHASES.map((phase) => [{ phase }, partners.filter((one) => one.phase === phase).length]),
    },
    {
      name: 'askee_behavior_partners_odd',
      type: 'gauge',
      help: 'Partners that send unusual kinds or numbers of messages.',
      samples: [[{}, partners.filter(({ odd }) => odd !== null).length]],
    },
  ]
}

/** The text format of Prometheus, version 0.0.4. */
function formatMetric({ name, type, help, samples }: Metric): string {
  const lines = samples.map(([labels, value]) => {
    const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escaped(text)}"`)
    return `${name}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${value}\n`
  })
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`
}

function escaped(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')
}
