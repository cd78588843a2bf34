/** Notes on who will compute a new job. */
import { findVolunteerShortage, SHORTAGE_PEERS } from '@askee/client'
import { type JobNotice, note } from '../events.ts'
import type { JobHost } from '../host.ts'
import { type CampaignOptions, selectAssuranceLevel } from '../options.ts'
import { option, phrase } from '../phrase.ts'
import { adviseAdaptive } from './adaptive-advice.ts'

/** States whether volunteers are lacking, and whether `adaptive` would save much. */
export async function listAudienceNotes(
  client: JobHost,
  options: CampaignOptions,
  tasks: number,
): Promise<JobNotice[]> {
  const notes: JobNotice[] = []
  for (const advice of [await noteShortage(client, options), await adviseAdaptive(client, options, tasks)])
    if (advice !== undefined) notes.push(advice)
  return notes
}

async function noteShortage(client: JobHost, options: CampaignOptions): Promise<JobNotice | undefined> {
  const { f, engines } = options
  const assurance = selectAssuranceLevel(options)
  if (assurance === 'checked' || f === 0) return undefined
  const trustsOwn = assurance !== 'strict' && engines !== 'diverse'
  const known = await Promise.all([
    client.volunteers({ sort: 'seen' }),
    client.status(undefined, SHORTAGE_PEERS),
  ])
  const connected = findVolunteerShortage(...known, f, trustsOwn)
  if (connected === undefined) return undefined
  const lower = option('f', Math.max(0, connected - 1))
  const reuse =
    'outputDir' in options && options.outputDir ? '. If you add it later, the answers so far count' : ''
  const trusted = connected > 1 ? `${connected} equal answers` : 'a single computer'
  return note(
    'advice',
    phrase`${f + 1} computers must agree on each result, but ${connected || 'none'} ${connected > 1 ? 'are' : 'is'} connected. You can:
  - wait, or invite more: askee invite create
  - mark a computer as yours, so that it works alone: askee volunteers own VOLUNTEER
  - trust ${trusted}: ${lower}${reuse}`,
  )
}
