import {
  createSentinel,
  type Sentinel,
  sentinelSettingsSchema,
  sentinelStateSchema,
} from '@askee/behavior/monitor'
import type { TrustStore } from '@askee/trust'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

/** Opens the watcher of a telemetry folder, whose scores decide the zones of the mapped nodes. */
export function openSentinel(base: AgentContext, trust: Pick<TrustStore, 'reportBehavior'>): Sentinel {
  return createSentinel({
    ...base,
    settings: openDisposableStateFile(base, 'telemetry', sentinelSettingsSchema),
    memory: openDisposableStateFile(base, 'telemetry-baselines', sentinelStateSchema),
    onDemotion: (node, score) => trust.reportBehavior(node, score, 'telemetry'),
  })
}
