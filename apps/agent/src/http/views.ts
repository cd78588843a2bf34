import {
  addConfidenceSummary,
  type CampaignOverviewView,
  type ConsentView,
  type NodeStatusView,
  queueEntrySchema,
} from '@askee/client'
import type { ConsentEntry } from '@askee/consent'
import { type ConsentLimitValues, flattenLimits } from '@askee/consent/terms'
import type { CampaignOverview, Requester, TaskOverview } from '@askee/requester'
import type { EngineDescription } from '@askee/sandbox'
import type { ConsentResourceUsage, Worker } from '@askee/worker'

/** A campaign as the control API shows it, without its tasks. */
export function toCampaignOverviewView(
  report: Omit<CampaignOverview, 'tasks'> & Pick<CampaignOverviewView, 'transfers'>,
): Omit<CampaignOverviewView, 'tasks'> {
  const entry = queueEntrySchema.parse(report)
  const { fuel, memoryBytes, outputBytes, wallTime } = report.resources
  return {
    id: report.id,
    purpose: report.purpose,
    kind: report.kind,
    state: report.state,
    cancelled: report.cancelled,
    ...(report.transfers && { transfers: report.transfers }),
    volunteers: { ...report.volunteers, engines: { ...report.volunteers.engines } },
    f: report.f,
    engines: report.engines,
    assurance: report.assurance,
    resources: { fuel: String(fuel), memoryBytes, outputBytes, wallTimeMs: wallTime },
    ...(report.confidence && {
      confidence: addConfidenceSummary({ ...report.confidence, corrected: [...report.confidence.corrected] }),
    }),
    submitted: report.submitted,
    ...entry,
    accused: report.accused.map(({ node, task, lease, offence }) => ({ node, task, lease, offence })),
    credit: toDecimalStrings(report.credit),
  }
}

/** A task as the control API shows it, without its output. */
export function toTaskOverviewView(task: TaskOverview): CampaignOverviewView['tasks'][number] {
  return {
    id: task.id,
    index: task.index,
    state: task.state,
    provisional: task.provisional,
    ...(task.answered && { answered: true }),
    checked: task.checked,
    replicas: task.replicas,
    engines: { ...task.engines },
    reason: task.reason,
    ...(task.failure && { failure: task.failure }),
    ...(task.progress && { progress: task.progress }),
    ...(task.cpuTimeMs !== undefined && { cpuTimeMs: task.cpuTimeMs }),
    ...(task.tolerates !== undefined && { tolerates: task.tolerates }),
    ...(task.corrected && { corrected: true }),
    ...(task.withdrawn && { withdrawn: true }),
    ...(task.rejections && { rejections: task.rejections }),
    result: task.result && { ...task.result, fuel: task.result.fuel.toString() },
  }
}

/** Converts a map of 64-bit numbers to an object of decimal strings. */
export function toDecimalStrings(map: ReadonlyMap<string, bigint>): Record<string, string> {
  return Object.fromEntries([...map].map(([key, value]) => [key, value.toString()]))
}

/** A consent as the control API shows it. It never includes the token itself. */
export function toConsentView(entry: ConsentEntry): ConsentView {
  const { id, phase, live, manifest, terms, claims, tokens, changed } = entry
  const { tasks, monitoring } = terms.permissions
  return {
    id,
    phase,
    live,
    requester: manifest.requester,
    author: manifest.author,
    name: manifest.name,
    domain: manifest.domain,
    purpose: terms.purposes.join('; '),
    kinds: [...tasks.kinds],
    data: [...terms.data],
    expires: claims?.expires ?? entry.restored?.until ?? manifest.until,
    renewalsLeft: terms.maxRenewals,
    limits: flattenLimits(terms.permissions),
    monitoring: { ...monitoring },
    tokens: [...tokens],
    textDigest: claims?.textDigest ?? null,
    changed,
  }
}

/** Lists the live consents with their resource usage, and counts the others by phase. */
export async function summarizeConsents(
  entries: readonly ConsentEntry[],
  worker: Pick<Worker, 'status' | 'use'>,
): Promise<NodeStatusView['consents']> {
  const { leases } = worker.status()
  const live = entries.filter((entry) => entry.live).sort((a, b) => b.changed - a.changed)
  const among = (...phases: readonly ConsentEntry['phase'][]): number =>
    entries.filter((entry) => !entry.live && phases.includes(entry.phase)).length
  return {
    live: await Promise.all(
      live.map(async ({ id, manifest, terms, claims, tokens }) => ({
        id,
        requester: manifest.requester,
        purpose: terms.purposes.join('; '),
        expires: claims?.expires ?? manifest.until,
        running: leases.filter((lease) => tokens.includes(lease.consent) && lease.state === 'running').length,
        use: usageView(await worker.use(tokens), flattenLimits(terms.permissions)),
      })),
    ),
    suspended: among('suspended'),
    open: among('invited', 'reviewed'),
    over: among('granted', 'renewed', 'revoked', 'expired', 'refused'),
  }
}

function usageView(
  use: ConsentResourceUsage,
  limits: ConsentLimitValues,
): NodeStatusView['consents']['live'][number]['use'] {
  return {
    processor: { used: use.processor, allowed: limits.cpuPercentMax },
    memoryBytes: { used: use.memoryBytes, allowed: limits.ramMbMax * 1_048_576 },
    storageBytes: { used: use.storageBytes, allowed: limits.storageGbMax * 1e9 },
    bytesPerSecond: { used: use.bytesPerSecond, allowed: (limits.bandwidthMbpsMax * 1e6) / 8 },
  }
}

/** Lists the running campaigns and counts the others. */
export function summarizeCampaigns(
  running: ReturnType<Requester['list']>,
  total: number,
): NodeStatusView['campaigns'] {
  return {
    running: running.map(({ volunteers, ...campaign }) => ({
      ...campaign,
      volunteers: { ...volunteers, engines: { ...volunteers.engines } },
    })),
    over: total - running.length,
  }
}

/** The executor, and which of its containment layers are enforced. */
export function toExecutorView(description: EngineDescription): NodeStatusView['executor'] {
  const { name, engine, engineVersion, tier, layers, report = [], reason } = description
  const containment = { tier, layers: [...layers], report: [...report] }
  return { name, engine, engineVersion, ...containment, ...(reason !== undefined && { reason }) }
}
