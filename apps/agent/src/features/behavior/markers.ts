import {
  createMarkerService,
  type MarkerService,
  type MarkerServiceComponents,
  storedPartnerListSchema,
} from '@askee/behavior'
import { openStateFile } from '@askee/data-directory'
import type { AgentContext } from '../../runtime/context.ts'

/** Opens the behavioral markers by which partners recognize each other. Returns null if they are turned off. */
export function openBehavioralMarkers(
  base: AgentContext,
  callbacks: Pick<MarkerServiceComponents, 'isKnown' | 'manner'>,
): MarkerService | null {
  const { init, secrets } = base
  const policy = init.behavior ?? 'watch'
  if (policy === 'off') return null
  const file = openStateFile(base, 'partners', storedPartnerListSchema)
  const memory = {
    read() {
      const stored = file.read()
      return stored === 'damaged' ? undefined : stored
    },
    write: file.write,
  }
  return createMarkerService({ ...base, self: secrets.node.id, ...callbacks, memory }, policy)
}
