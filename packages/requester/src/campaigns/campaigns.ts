import type { CampaignId } from '@askee/core'
import type { CampaignSummary } from '../api.ts'
import type { Journal, JournaledKey } from '../journal/journal.ts'
import type { Campaign } from './campaign.ts'
import { type CampaignLookupFields, findCampaign } from './lookup.ts'
import type { CampaignReportInput } from './report.ts'
import { readManifest } from './restore.ts'

/** The in-memory summary of a campaign that has ended and is fully settled. Its full state is in the journal. */
interface EndedCampaign extends CampaignLookupFields {
  summary: CampaignSummary
}

/** All campaigns of this node, in the order in which they were submitted. */
export class CampaignRegistry {
  readonly #all = new Map<CampaignId, Campaign | EndedCampaign>()
  /** The campaign of each idempotency key, including those that are still being created. */
  readonly #byKey = new Map<string, Promise<CampaignId>>()
  readonly #keys = new Map<CampaignId, string>()

  restoreKeys(keys: Iterable<JournaledKey>): void {
    for (const { id, key } of keys) {
      this.#byKey.set(key, Promise.resolve(id))
      this.#keys.set(id, key)
    }
  }

  /** Calls `create`, unless a call with the same idempotency key has succeeded or is under way. A failure frees the key. */
  createOnce(key: string | undefined, create: () => Promise<CampaignId>): Promise<CampaignId> {
    if (key === undefined) return create()
    const earlier = this.#byKey.get(key)
    if (earlier !== undefined) return earlier
    const created = create()
    this.#byKey.set(key, created)
    created.then(
      (id) => this.#keys.set(id, key),
      // After a restart, the key may belong to a later call.
      () => this.#byKey.get(key) === created && this.#byKey.delete(key),
    )
    return created
  }

  add(campaign: Campaign): void {
    this.#all.set(campaign.signed.id, campaign)
  }

  /** Replaces a fully settled campaign with its summary to free memory. */
  end(campaign: CampaignReportInput, summary: CampaignSummary): void {
    const { id, manifest } = campaign.signed
    const signed = { id, manifest: { purpose: manifest.purpose } }
    this.#all.set(id, { signed, summary })
  }

  delete(id: CampaignId): void {
    this.#all.delete(id)
    this.#byKey.delete(this.#keys.get(id) ?? '')
    this.#keys.delete(id)
  }

  /** The campaign's summary, if it has ended and is fully settled. */
  ended(id: CampaignId): CampaignSummary | undefined {
    const campaign = this.#all.get(id)
    return campaign !== undefined && isEnded(campaign) ? campaign.summary : undefined
  }

  clear(): void {
    this.#all.clear()
    this.#byKey.clear()
    this.#keys.clear()
  }

  /** The campaign, if it is still running or has undelivered settlements. O(1). */
  current(id: CampaignId): Campaign | undefined {
    const campaign = this.#all.get(id)
    return campaign === undefined || isEnded(campaign) ? undefined : campaign
  }

  currents(): Campaign[] {
    return [...this.#all.values()].filter((campaign): campaign is Campaign => !isEnded(campaign))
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

  /** Summaries of all campaigns, newest first. */
  list(summarize: (campaign: Campaign) => CampaignSummary): CampaignSummary[] {
    return [...this.#all.values()].reverse().map((campaign) => {
      const summary = isEnded(campaign) ? campaign.summary : summarize(campaign)
      const idempotencyKey = this.#keys.get(summary.id)
      if (idempotencyKey === undefined || summary.idempotencyKey === idempotencyKey) return summary
      const keyed = { ...summary, idempotencyKey }
      // An optimizer leaves thousands of ended campaigns, and each of its submissions lists them.
      if (isEnded(campaign)) campaign.summary = keyed
      return keyed
    })
  }
}

function isEnded(campaign: Campaign | EndedCampaign): campaign is EndedCampaign {
  return 'summary' in campaign
}
