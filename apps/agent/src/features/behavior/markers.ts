import { createMarkers, type Markers, type MarkersComponents, partnersSchema } from '@askee/behavior'
import type { AgentContext } from '../../runtime/context.ts'
import { stateFile } from '../../runtime/state-file.ts'

/** The behavior by which partners know each other, or null where the owner wants none. */
export function openMarkers(
  base: AgentContext,
  questions: Pick<MarkersComponents, 'isKnown' | 'manner'>,
): Markers | null {
  const { init, secrets } = base
  const policy = init.behavior ?? 'watch'
  if (policy === 'off') return null
  const file = stateFile(base, 'partners', partnersSchema)
  const memory = {
    read() {
      const kept = file.read()
      return kept === 'damaged' ? undefined : kept
    },
    write: file.write,
  }
  return createMarkers({ ...base, self: secrets.node.id, ...questions, memory }, policy)
}
