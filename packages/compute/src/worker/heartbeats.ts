import type { LeaseId, Mesh, Milliseconds, NodeId } from '@askee/core'
import type { ProtocolFeature } from '../protocol/features.ts'
import type { ConsentBandwidthLimiter } from './consent-bandwidth.ts'
import { estimateHeartbeatBytes, sendHeartbeat } from './heartbeat.ts'
import type { WorkerLease } from './state.ts'

export interface HeartbeatSenderComponents {
  readonly mesh: Mesh
  readonly bandwidth: ConsentBandwidthLimiter
  readonly isHeld: (lease: LeaseId) => boolean
  /** Whether the task is frozen because the owner is using the machine. */
  readonly isFrozen: (lease: WorkerLease) => boolean
  readonly supports: (requester: NodeId, feature: ProtocolFeature) => boolean
  /** Called with the leases that the requester no longer wants. */
  readonly onDrop: (requester: NodeId, leases: readonly LeaseId[]) => void
}

/** Sends one heartbeat per consent, listing the leases that are still held at the time of sending. */
export class HeartbeatSender {
  readonly #components: HeartbeatSenderComponents
  readonly #timeout: Milliseconds
  /** Consents whose previous heartbeat is still waiting for bandwidth. */
  readonly #waiting = new Set<string>()

  constructor(components: HeartbeatSenderComponents, init: { readonly requestTimeout: Milliseconds }) {
    this.#components = components
    this.#timeout = init.requestTimeout
  }

  beat(leases: readonly WorkerLease[], signal: AbortSignal): void {
    for (const [consent, own] of Map.groupBy(leases, (lease) => lease.consent)) {
      if (!this.#waiting.has(consent)) void this.#send(consent, own, signal)
    }
  }

  /** Sends the heartbeat for one consent's leases to their requester. Never rejects. */
  async #send(consent: string, leases: readonly WorkerLease[], signal: AbortSignal): Promise<void> {
    const { bandwidth, isHeld, isFrozen, supports } = this.#components
    this.#waiting.add(consent)
    try {
      await bandwidth.take(consent, estimateHeartbeatBytes(leases.length), 'message', { signal })
    } catch {
      return
    } finally {
      this.#waiting.delete(consent)
    }
    const held = leases.filter(({ id }) => isHeld(id))
    const frozen = held.filter(isFrozen)
    const others = held.filter((lease) => !frozen.includes(lease))
    await this.#sendAs('heartbeat', others, signal)
    // Older requesters get no heartbeat for frozen tasks, as if the machine were asleep.
    if (frozen[0] !== undefined && supports(frozen[0].requester, 'frozen-tasks'))
      await this.#sendAs('frozen', frozen, signal)
  }

  async #sendAs(
    protocol: 'heartbeat' | 'frozen',
    leases: readonly WorkerLease[],
    signal: AbortSignal,
  ): Promise<void> {
    const { mesh, onDrop } = this.#components
    const [first] = leases
    if (first === undefined) return
    const options = { timeout: this.#timeout, signal }
    onDrop(first.requester, await sendHeartbeat(mesh, protocol, first.requester, leases, options))
  }
}
