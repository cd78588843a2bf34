/** Opens the campaigns of a job. */

import { requiresZkProof, type SignedManifest, verifyManifest } from '@askee/compute-protocol/manifest'
import { AskeeError, type CampaignId, type CooperativeYield, type Digest } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { CampaignEvidence, CampaignSummary, Requester } from '@askee/requester'
import { asBuffer } from '../bytes.ts'
import { type Split, split } from './content.ts'
import { shortenNames } from './names.ts'

type Labels = Pick<NonNullable<CampaignSummary['job']>, 'program' | 'format' | 'okExit' | 'unsent'>

export interface RecordedJob {
  readonly id: string
  readonly title: string
  /** Oldest first. */
  readonly campaigns: readonly {
    readonly id: string
    readonly job?: Labels | undefined
    readonly ended?: number | undefined
  }[]
}

export interface Source {
  readonly requester: Pick<Requester, 'evidence' | 'taskNames' | 'attributions'>
  readonly identity: Identity
  /** The user's folder, whose path should not be published. */
  readonly home: string
}

/** One campaign of the job. */
export interface Part {
  readonly evidence: CampaignEvidence
  readonly signed: SignedManifest
  readonly labels: Labels
  /** Null for a task that was replaced. */
  nameOf(task: number): string | null
  inputOf(task: number): Digest
}

/** @throws AskeeError `compute/running`, `record/unavailable` */
export async function openParts(
  { requester, identity, home }: Source,
  { campaigns }: RecordedJob,
  turn: CooperativeYield,
): Promise<Part[]> {
  const refuse = (why: string): AskeeError =>
    new AskeeError('record/unavailable', `the job has no record: ${why}`)
  const parts: Part[] = []
  const allNames: (readonly (string | null)[])[] = []
  for (const { id, job: labels = {} } of campaigns) {
    const evidence = requester.evidence(id as CampaignId)
    const signed = verifyManifest(evidence.manifest)
    if (requiresZkProof(signed.manifest)) throw refuse('its results are proofs, which name their volunteers')
    if (signed.manifest.requester !== identity.id) throw refuse('it was sent under another key')
    const list = await evidence.open(signed.manifest.inputs)
    if (list === undefined) throw refuse('the agent no longer has the list of its inputs. Run the job again')
    const inputs = asBuffer(await list.read(0, list.size))
    const names = requester.taskNames(id as CampaignId)
    const count = signed.manifest.count
    const listed = names ?? Array.from({ length: count }, (_, task) => String(task))
    allNames.push(listed)
    parts.push({
      evidence,
      signed,
      labels,
      nameOf: (task) => (typeof listed[task] === 'string' ? shorten(listed[task]) : null),
      inputOf: (task) => inputs.toString('hex', 32 * task, 32 * task + 32) as Digest,
    })
    await turn.pause()
  }
  const shorten = shortenNames(
    allNames.flat().filter((name) => name !== null),
    home,
  )
  return parts
}

/** Returns undefined if the agent no longer has the data, or if the task has no result to open. */
export async function openTaskData(
  { evidence, labels, inputOf }: Part,
  task: number,
  kind: 'input' | 'output',
): Promise<Split | undefined> {
  const { result } = evidence.task(task)
  const digest = kind === 'input' ? inputOf(task) : result?.output
  const stored = digest && (await evidence.open(digest))
  if (!stored) return undefined
  const data = await split(kind, stored, labels.format !== 'task')
  // A WASI program exits or traps. So these bytes, of a job that states no format, only resemble a program's output.
  return data.layout.exitCode === null && result?.trap === null ? split(kind, stored, false) : data
}
