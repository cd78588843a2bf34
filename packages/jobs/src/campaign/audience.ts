/** Notes on who will compute a new job. */
import {
  type ControlClient,
  describeAdmission,
  findVolunteerShortage,
  hasAgentFeature,
  type NodeStatusView,
  SHORTAGE_PEERS,
} from '@askee/client'
import { formatCount } from '@askee/core/text'
import { type JobNotice, note } from '../events.ts'
import { type CampaignOptions, selectAssuranceLevel } from '../options.ts'
import { option, phrase } from '../phrase.ts'
import { DEFAULT_LIMIT_OPTIONS } from './limits.ts'

/** From this many tasks a volunteer, most are computed after it has become trusted. */
const TASKS_TO_PROFIT = 100
/** A new project does not know its volunteers yet. */
const MIN_ASSUMED_VOLUNTEERS = 5

/** States who can read the data at the project's first job, whether volunteers are lacking, and whether `adaptive` would save much. */
export async function listAudienceNotes(
  client: ControlClient,
  status: NodeStatusView,
  options: CampaignOptions,
  tasks: number,
): Promise<JobNotice[]> {
  if (!hasAgentFeature(status, 'admission')) return []
  const mode = options.admit ?? (await client.admission()).mode
  const notes: JobNotice[] = []
  if (options.admit === undefined && (await isFirstJob(client)))
    notes.push(note('admission', describeAdmission(mode)))
  const shortage = await noteShortage(client, options)
  if (shortage !== undefined) notes.push(shortage)
  if (mode === 'anyone' && (await wouldAdaptiveSave(client, options, tasks)))
    notes.push(
      note(
        'advice',
        phrase`With ${formatCount(tasks, 'task')}, ${option('assurance', 'adaptive')} would save about a third of the computing: volunteers that have proven reliable then work alone. It limits each output to ${DEFAULT_LIMIT_OPTIONS.outputKb} KiB, and may miss one that cheats rarely (askee help researchers/trust#avoid-computing-everything-twice).`,
      ),
    )
  return notes
}

async function noteShortage(client: ControlClient, options: CampaignOptions): Promise<JobNotice | undefined> {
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
  - mark a computer as yours, so that it works alone: askee volunteers own NODE
  - trust ${trusted}: ${lower}${reuse}`,
  )
}

/** Jobs with a mode of their own do not count, nor do those of versions without admission, which recorded no format. */
async function isFirstJob(client: ControlClient): Promise<boolean> {
  return (await client.campaigns()).every(({ job, admission }) => !job?.format || admission)
}

async function wouldAdaptiveSave(
  client: ControlClient,
  options: CampaignOptions,
  tasks: number,
): Promise<boolean> {
  const maxVolunteers = tasks / TASKS_TO_PROFIT
  if (selectAssuranceLevel(options) !== 'audited' || options.f === 0) return false
  const hasLargeOutputs = (options.outputKb ?? 0) > DEFAULT_LIMIT_OPTIONS.outputKb
  if (hasLargeOutputs || maxVolunteers < MIN_ASSUMED_VOLUNTEERS) return false
  const { matches, volunteers } = await client.volunteers()
  // The researcher's own machines work alone already.
  return matches <= maxVolunteers && (matches === 0 || volunteers.some(({ own }) => !own))
}
