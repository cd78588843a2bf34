import { createMarkers, type Markers, type MarkersComponents, partnersSchema } from '@askee/behavior'
import { openStateFile } from '@askee/data-directory'
import type { AgentContext } from '../../runtime/context.ts'

/** Opens the behavioral markers by which partners recognize each other. Returns null if they are turned off. */
export function openBehavioralMarkers(
  base: AgentContext,
  callbacks: Pick<MarkersComponents, 'isKnown' | 'manner'>,
): Markers | null {
  const { init, secrets } = base
  const policy = init.behavior ?? 'watch'
  if (policy === 'off') return null
  const file = openStateFile(base, 'partners', partnersSchema)
  const memory = {
    read() {
      const stored = file.read()
      return stored === 'damaged' ? undefined : stored
    },
    write: file.write,
  }
  return createMarkers({ ...base, self: secrets.node.id, ...callbacks, memory }, policy)
}
