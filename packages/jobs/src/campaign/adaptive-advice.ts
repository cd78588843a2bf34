/** Advice on the assurance `adaptive`, which saves more computing than any other option. */

import { formatCount } from '@askee/core/text'
import { type JobNotice, note } from '../events.ts'
import type { JobHost } from '../host.ts'
import { type CampaignOptions, selectAssuranceLevel } from '../options.ts'
import { option, phrase } from '../phrase.ts'
import { DEFAULT_LIMIT_OPTIONS } from './limits.ts'

/** A shorter job is not worth the advice. */
const MIN_TASKS = 100
/** The tasks per volunteer at which `adaptive` saves about a third. A new volunteer needs more, because it must first earn trust. */
const MIN_TASKS_PER_VOLUNTEER = { trusted: 25, new: 100 }
/** A project without trusted volunteers may gain more during the job. */
const MIN_ASSUMED_VOLUNTEERS = 5

/**
 * Suggests `adaptive` if the job can use it and would save much.
 * @param client knows the volunteers. Without one, the project counts as new
 */
export async function adviseAdaptive(
  client: Pick<JobHost, 'volunteers' | 'trustSummary'> | undefined,
  options: CampaignOptions,
  tasks: number,
): Promise<JobNotice | undefined> {
  if (tasks < MIN_TASKS || !mayUseAdaptive(options)) return undefined
  const [page, trust] = await Promise.all([client?.volunteers(), client?.trustSummary(0)])
  const own = page?.volunteers.filter((one) => one.own).length ?? 0
  const others = (page?.matches ?? 0) - own
  // The researcher's own machines work alone already.
  if (own > 0 && own >= others) return undefined
  const trusted = Math.min(others, Math.max(0, (trust?.zones.trusted ?? 0) - own))
  const untrusted = Math.max(others - trusted, trusted > options.f ? 0 : MIN_ASSUMED_VOLUNTEERS)
  if (tasks < trusted * MIN_TASKS_PER_VOLUNTEER.trusted + untrusted * MIN_TASKS_PER_VOLUNTEER.new)
    return undefined
  return note(
    'advice',
    phrase`With ${formatCount(tasks, 'task')}, ${option('assurance', 'adaptive')} would save about a third of the computing: volunteers that have proven reliable then work alone. Its guarantee is weaker, because it may miss one that cheats rarely, and it limits each output to ${DEFAULT_LIMIT_OPTIONS.outputKb} KiB (askee help researchers/trust#avoid-computing-everything-twice).`,
  )
}

/** Whether the user has left the assurance open, and no other option keeps a volunteer from working alone. */
function mayUseAdaptive(options: CampaignOptions): boolean {
  const { isAssuranceFixed, f, engines, provisional, outputKb = 0 } = options
  if (isAssuranceFixed || selectAssuranceLevel(options) !== 'audited') return false
  return f > 0 && engines !== 'diverse' && provisional > 0 && outputKb <= DEFAULT_LIMIT_OPTIONS.outputKb
}
