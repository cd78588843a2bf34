import {
  createMarkerService,
  type MarkerService,
  type MarkerServiceComponents,
  storedPartnerListSchema,
} from '@askee/behavior'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

/** Opens the behavioral markers by which partners recognize each other. Returns null if they are turned off. */
export function openBehavioralMarkers(
  base: AgentContext,
  callbacks: Pick<MarkerServiceComponents, 'isKnown' | 'manner' | 'quirks'>,
): MarkerService | null {
  const { init, secrets } = base
  const policy = init.behavior ?? 'watch'
  if (policy === 'off') return null
  const memory = openDisposableStateFile(base, 'partners', storedPartnerListSchema)
  return createMarkerService({ ...base, self: secrets.node.id, ...callbacks, memory }, policy)
}
