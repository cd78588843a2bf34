import { type CampaignId, getOrInsert } from '@askee/core'
import type { CampaignSummary } from '../api.ts'
import type { Journal, JournaledKey } from '../journal/journal.ts'
import type { Campaign } from './campaign.ts'
import { type CampaignLookupFields, findCampaign } from './lookup.ts'
import type { CampaignReportInput } from './report.ts'
import { readManifest } from './restore.ts'

/** The in-memory summary of a campaign that has ended and is fully settled. Its full state is in the journal. */
interface EndedCampaign extends CampaignLookupFields {
  readonly summary: CampaignSummary
}

/** All campaigns of this node, in the order in which they were submitted. */
export class CampaignRegistry {
  readonly #all = new Map<CampaignId, Campaign | EndedCampaign>()
  /** The campaigns that are still running or have undelivered settlements. */
  readonly #current = new Map<CampaignId, Campaign>()
  /** The position of each campaign in `#all`, for sorting a selection. */
  readonly #positions = new Map<CampaignId, number>()
  #nextPosition = 0
  /** For each job, the ended campaigns that name it in `job.id`. */
  readonly #endedParts = new Map<string, Set<CampaignId>>()
  /** The campaigns that are still being created, by idempotency key. */
  readonly #creating = new Map<string, Promise<CampaignId>>()
  readonly #keys = new Map<CampaignId, string>()
  readonly #idsByKey = new Map<string, CampaignId>()

  get size(): number {
    return this.#all.size
  }

  restoreKeys(keys: Iterable<JournaledKey>): void {
    for (const { id, key } of keys) this.#setKey(id, key)
  }

  /** Calls `create`, unless a call with the same idempotency key has succeeded or is under way. A failure frees the key. */
  createOnce(key: string | undefined, create: () => Promise<CampaignId>): Promise<CampaignId> {
    if (key === undefined) return create()
    const existing = this.#idsByKey.get(key)
    const earlier = existing === undefined ? this.#creating.get(key) : Promise.resolve(existing)
    if (earlier !== undefined) return earlier
    const created = create()
    this.#creating.set(key, created)
    // After a restart, the key may belong to a later call.
    const release = () => this.#creating.get(key) === created && this.#creating.delete(key)
    created.then((id) => {
      this.#setKey(id, key)
      release()
    }, release)
    return created
  }

  add(campaign: Campaign): void {
    this.#put(campaign)
    this.#current.set(campaign.signed.id, campaign)
  }

  /** Replaces a fully settled campaign with its summary to free memory. */
  end(summary: CampaignSummary): void {
    const { id, purpose, job } = summary
    this.#unindex(id)
    this.#put({ signed: { id, manifest: { purpose } }, summary })
    if (job?.id !== undefined) getOrInsert(this.#endedParts, job.id, () => new Set()).add(id)
  }

  delete(id: CampaignId): void {
    this.#unindex(id)
    this.#idsByKey.delete(this.#keys.get(id) ?? '')
    for (const map of [this.#all, this.#positions, this.#keys]) map.delete(id)
  }

  /** The campaign's summary, if it has ended and is fully settled. */
  ended(id: CampaignId): CampaignSummary | undefined {
    const campaign = this.#all.get(id)
    return campaign !== undefined && isEnded(campaign) ? campaign.summary : undefined
  }

  clear(): void {
    for (const map of [this.#all, this.#current, this.#positions, this.#endedParts]) map.clear()
    for (const map of [this.#creating, this.#keys, this.#idsByKey]) map.clear()
  }

  /** The campaign, if it is still running or has undelivered settlements. O(1). */
  current(id: CampaignId): Campaign | undefined {
    return this.#current.get(id)
  }

  currents(): Campaign[] {
    return [...this.#current.values()]
  }

  running(): Campaign[] {
    return this.currents().filter(({ state }) => state.phase === 'running')
  }

  /** The running campaigns by descending priority, with the held ones last. */
  byUrgency(): Campaign[] {
    return this.running().sort(
      ({ state: a }, { state: b }) =>
        Number(!b.isHeld) - Number(!a.isHeld) || (b.priority ?? 0) - (a.priority ?? 0),
    )
  }

  /** Resolves an id or id prefix, and throws like `findCampaign`. */
  find(id: string): CampaignId {
    return findCampaign(this.#all, id).signed.id
  }

  /** Reads an active campaign from memory. Reads an ended campaign from the journal, yielding after each page of records. */
  *read(id: CampaignId, journal: Journal): Generator<void, CampaignReportInput> {
    const found = findCampaign(this.#all, id)
    if (!isEnded(found)) return found
    const stored = yield* journal.reading(found.signed.id)
    return { state: stored.state, submitted: stored.submitted, signed: readManifest(stored) }
  }

  /** The campaign with exactly this id or idempotency key. */
  resolve(name: string): CampaignId | undefined {
    return this.#all.has(name as CampaignId) ? (name as CampaignId) : this.#idsByKey.get(name)
  }

  /** The ended campaigns that name the job in `job.id`. */
  endedPartsOf(job: string): Iterable<CampaignId> {
    return this.#endedParts.get(job) ?? []
  }

  /** Summaries of the given campaigns, or of all, newest first. */
  list(summarize: (campaign: Campaign) => CampaignSummary, ids?: Iterable<CampaignId>): CampaignSummary[] {
    const positionOf = (id: CampaignId): number => this.#positions.get(id) ?? 0
    const sorted = ids ? [...ids].sort((a, b) => positionOf(a) - positionOf(b)) : [...this.#all.keys()]
    return sorted.reverse().flatMap((id) => {
      const campaign = this.#all.get(id)
      if (campaign === undefined) return []
      const summary = isEnded(campaign) ? campaign.summary : summarize(campaign)
      const idempotencyKey = this.#keys.get(id)
      return idempotencyKey === undefined ? summary : { ...summary, idempotencyKey }
    })
  }

  #setKey(id: CampaignId, key: string): void {
    this.#keys.set(id, key)
    this.#idsByKey.set(key, id)
  }

  #put(campaign: Campaign | EndedCampaign): void {
    const { id } = campaign.signed
    getOrInsert(this.#positions, id, () => this.#nextPosition++)
    this.#all.set(id, campaign)
  }

  #unindex(id: CampaignId): void {
    this.#current.delete(id)
    const summary = this.ended(id)
    if (summary === undefined) return
    const job = summary.job?.id ?? ''
    const parts = this.#endedParts.get(job)
    if (parts?.delete(id) && parts.size === 0) this.#endedParts.delete(job)
  }
}

function isEnded(campaign: Campaign | EndedCampaign): campaign is EndedCampaign {
  return 'summary' in campaign
}
