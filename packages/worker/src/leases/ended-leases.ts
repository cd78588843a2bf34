import { BoundedMap, type CampaignId, type LeaseId, type NodeId } from '@askee/core'
import type { LeaseData } from '../data/lease-data.ts'

type AssignedTask = Pick<LeaseData, 'task' | 'input'>

const MAX_ENTRIES = 4096

/**
 * Remembers which leases ended because their consent ended, and why. A reveal request for such a lease may still arrive, and
 * the requester would blame this node if the response were just "unknown lease". Also remembers the latest leases that had a result.
 */
export class EndedLeaseTracker {
  readonly #codes = new Map<LeaseId, { readonly requester: NodeId; readonly code: string }>()
  readonly #requesters = new Set<NodeId>()
  readonly #finished = new BoundedMap<LeaseId, string>(MAX_ENTRIES)

  addFinished(lease: LeaseId, campaign: CampaignId, { task, input }: AssignedTask): void {
    this.#finished.set(lease, `${campaign}/${task}/${input}`)
  }

  /** Whether this assignment is a delayed copy of one whose task has finished here. */
  isFinished(lease: LeaseId, campaign: CampaignId, { task, input }: AssignedTask): boolean {
    return this.#finished.get(lease) === `${campaign}/${task}/${input}`
  }

  add(lease: LeaseId, requester: NodeId, code: string): void {
    if (!code.startsWith('consent/')) return
    this.#codes.set(lease, { requester, code })
    this.#requesters.add(requester)
    if (this.#codes.size <= MAX_ENTRIES) return
    this.#codes.clear()
    this.#requesters.clear()
  }

  delete(lease: LeaseId): void {
    this.#codes.delete(lease)
  }

  /** Whether some lease from this requester ended because its consent ended. O(1). */
  has(requester: NodeId): boolean {
    return this.#requesters.has(requester)
  }

  /** Returns those of the given leases that belong to the requester and have ended, each with its error code. */
  among(leases: readonly LeaseId[], requester: NodeId): { lease: LeaseId; code: string }[] {
    return leases.flatMap((lease) => {
      const ended = this.#codes.get(lease)
      return ended?.requester === requester ? [{ lease, code: ended.code }] : []
    })
  }
}
