import {
  type Clock,
  errorText,
  type Logger,
  type NodeId,
  SerialQueue,
  type Startable,
  type Timers,
  type Timestamp,
} from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import { z } from 'zod'
import { demotedUntil, dismissDemotion } from '../monitor/demotion.ts'
import { behaviorMonitorStateSchema, createBehaviorMonitor } from '../monitor/monitor.ts'
import type { RiskTier } from '../monitor/records.ts'
import { telemetryFileStateSchema } from './file.ts'
import { type FileErrors, readFolder } from './folder.ts'
import { listFiles, type SkippedFile } from './listing.ts'
import { createSourceReport, type TelemetrySourceReport } from './source-report.ts'

const POLL_INTERVAL = MINUTE
/** Maximum number of unmapped sources, and of damaged files, that the status lists. */
const MAX_LISTED = 20

/** The folder to watch and the node that each source runs on, or null to watch nothing. */
export const sentinelSettingsSchema = z
  .object({ folder: z.string(), sources: z.array(z.object({ source: z.string(), node: z.string() })) })
  .nullable()
type SentinelSettings = z.output<typeof sentinelSettingsSchema>

export const sentinelStateSchema = z.object({
  files: z.array(telemetryFileStateSchema),
  monitor: behaviorMonitorStateSchema,
})

interface Stored<T> {
  read(): T | undefined
  write(value: T): void
}

export interface SentinelComponents {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly settings: Stored<SentinelSettings>
  /** Read positions and baselines. If they are lost, the folder is read again. */
  readonly memory: Stored<z.output<typeof sentinelStateSchema>>
  /** Called with the anomaly score while a sustained anomaly of one of its sources demotes a node. */
  readonly onDemotion: (node: NodeId, score: number) => void
}

interface SentinelStatus {
  readonly folder: string | null
  /** Why the last poll failed. */
  readonly problem: string | null
  readonly sources: {
    source: string
    node: string
    demotedUntil: Timestamp | null
    report: TelemetrySourceReport | null
  }[]
  /** Some of the sources that were seen since the start, but are mapped to no node. */
  readonly unmapped: string[]
  readonly damages: FileErrors[]
  readonly skipped: SkippedFile[]
}

/** Watches a telemetry folder inside the agent, and demotes the nodes whose sources stay anomalous. */
export interface Sentinel extends Startable {
  /**
   * Replaces the settings. Sources that stay mapped keep their baselines.
   * @throws AskeeError `file/*` if the folder cannot be read
   */
  configure(settings: SentinelSettings): Promise<void>
  /** Reads what is new, and returns the status. */
  poll(): Promise<SentinelStatus>
  tierOf(node: NodeId): RiskTier
  demotedNodes(): NodeId[]
  /** Ends a node's demotion as a false alarm. */
  dismiss(node: NodeId): Promise<void>
}

export function createSentinel(components: SentinelComponents): Sentinel {
  const { clock, timers, logger, memory } = components
  const queue = new SerialQueue()
  let settings = components.settings.read() ?? null
  const mapped = () => settings?.sources ?? []
  const onDemotion = (name: string, score: number): void => {
    for (const { source, node } of mapped().filter(({ source }) => source === name)) {
      logger.warn(
        { peer: node, source, score },
        'a computer is demoted, because its telemetry stays anomalous: askee monitor sources',
      )
      components.onDemotion(node as NodeId, score)
    }
  }
  const saved = memory.read()
  let monitor = createBehaviorMonitor({ onDemotion }, saved?.monitor)
  let files = saved?.files ?? []
  let problem: string | null = null
  let damages: FileErrors[] = []
  let skipped: SkippedFile[] = []
  const unmapped = new Set<string>()
  let stopPolling = (): void => {}

  const save = (): void => memory.write({ files, monitor: monitor.state() })
  const profilesOf = (node: string) =>
    mapped().flatMap((one) => (one.node === node && monitor.profileOf(one.source)) || [])

  /** The start of the latest attack that was logged for each source. */
  const loggedAttacks = new Map<string, Timestamp>()
  function logGuessing(now: Timestamp): void {
    for (const profile of monitor.profiles()) {
      const { source, guessing = [] } = createSourceReport(profile, now)
      const attack = guessing.findLast(({ isOver }) => !isOver)
      if (attack === undefined || attack.since <= (loggedAttacks.get(source) ?? 0)) continue
      loggedAttacks.set(source, attack.since)
      logger.warn({ source }, 'the log of a mapped site shows password guessing: askee monitor sources')
    }
  }

  async function read(folder: string): Promise<void> {
    const now = clock.now()
    // When the folder is read from its beginning, the events that a source has already counted are skipped.
    const countedUntil = new Map(
      mapped().map(({ source }) => [source, files.length === 0 ? (monitor.profileOf(source)?.last ?? 0) : 0]),
    )
    let hasChanged = false
    const result = await readFolder(folder, files, now, (event) => {
      hasChanged = true
      const until = countedUntil.get(event.agent)
      // Only mapped sources get a profile, so that invented names cannot evict them.
      if (until === undefined) {
        if (unmapped.size < MAX_LISTED) unmapped.add(event.agent)
      } else if (event.at > until) monitor.record(event)
    })
    files = [...result.files]
    if (result.damages.length > 0) damages = result.damages.slice(0, MAX_LISTED)
    skipped = [...result.skipped]
    monitor.judge(now)
    logGuessing(now)
    if (hasChanged) save()
  }

  const poll = (): Promise<SentinelStatus> =>
    queue.run(async () => {
      try {
        if (settings !== null) await read(settings.folder)
        problem = null
      } catch (error) {
        if (problem !== errorText(error))
          logger.warn({ error: errorText(error) }, 'the telemetry folder cannot be watched')
        problem = errorText(error)
      }
      const now = clock.now()
      const sources = mapped().map((one) => {
        const profile = monitor.profileOf(one.source) ?? null
        return {
          ...one,
          demotedUntil: profile && demotedUntil(profile, now),
          report: profile && createSourceReport(profile, now),
        }
      })
      return { folder: settings?.folder ?? null, problem, sources, unmapped: [...unmapped], damages, skipped }
    })

  function tierOf(node: NodeId): RiskTier {
    const now = clock.now()
    const profiles = profilesOf(node)
    if (profiles.some((profile) => demotedUntil(profile, now) !== null)) return 3
    // A profile's tier falls only with new events.
    return profiles.some(({ tier, last }) => tier > 1 && now - last < HOUR) ? 2 : 1
  }

  return {
    configure: (next) =>
      queue.run(async () => {
        if (next !== null) await listFiles(next.folder)
        settings = next
        const state = monitor.state()
        const profiles = state.profiles.filter(({ agent }) => mapped().some(({ source }) => source === agent))
        monitor = createBehaviorMonitor({ onDemotion }, { ...state, profiles })
        // A newly mapped source learns from the events that are already there.
        files = []
        damages = []
        skipped = []
        unmapped.clear()
        save()
        components.settings.write(next)
      }),
    poll,
    tierOf,
    demotedNodes: () =>
      [...new Set(mapped().map(({ node }) => node as NodeId))].filter((node) => tierOf(node) === 3),
    dismiss: (node) =>
      queue.run(async () => {
        for (const profile of profilesOf(node)) dismissDemotion(profile)
        save()
      }),
    async start() {
      stopPolling = timers.every(POLL_INTERVAL, () => void poll())
    },
    async stop() {
      stopPolling()
      await queue.settled()
    },
  }
}
