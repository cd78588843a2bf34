import { SECOND } from '@askee/core/units'
import type { AdmissionPlan, Outsider } from '../../packages/simulator/src/mesh/admission.ts'
import type { Scenario } from '../../packages/simulator/src/mesh/scenario.ts'
import { SeededRandom } from '../../packages/simulator/src/shared/random.ts'

/** Separates these draws from those of the rest of the scenario, so that neither changes the other. */
const STREAM = 0x61646d74
const SHARE_OF_SCENARIOS = 0.2

/** Draws whom a scenario's project admits. Returns undefined for most, whose researcher decides nothing. */
export function drawAdmission({
  seed,
  jobs,
  volunteers,
  tick = SECOND,
}: Scenario): AdmissionPlan | undefined {
  const random = new SeededRandom((seed ^ STREAM) >>> 0)
  if (!random.happens(SHARE_OF_SCENARIOS)) return undefined
  const isOpen = random.happens(0.2)
  const mode = isOpen ? 'anyone' : random.pick(['invited', 'approved'] as const)
  const honest = [...volunteers.keys()].filter((index) => volunteers[index]?.cheats === undefined)
  const span = 4 * tick + Math.min(jobs[0]?.timeLimit ?? 0, 3 * (jobs[0]?.tasks[0]?.cpuTime ?? 0))
  const outsiders: Outsider[] = [
    ...random
      .subset(isOpen ? [] : (['unknown', 'guessed', 'withdrawn'] as const))
      .map((kind) => ({ kind, joinsAt: random.pick([0, random.below(span)]) })),
    { kind: 'removed', joinsAt: 0, removedAt: random.below(span) },
  ]
  return { mode, own: random.pick([[], honest, random.subset(honest)]), outsiders }
}
