import { applicationSchema } from '@askee/compute-protocol/admission'
import { IMAGE_TICKET_LIFETIME } from '@askee/compute-protocol/image-sources'
import { MAX_LISTED_CAMPAIGNS } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, MAX_BATCH_ENTRIES, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import { sharedImageOf } from '@askee/compute-protocol/shared-image'
import { decode, encode, errorText, type NodeId, type Timestamp } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import type { Campaign } from '../campaigns/campaign.ts'
import type { CampaignRegistry } from '../campaigns/campaigns.ts'
import { type RequesterContext, toRefusal } from '../context.ts'
import { heartbeatInterval } from '../coordinator/liveness.ts'
import { NOT_ADMITTED } from '../coordinator/state/blame.ts'
import { retryDelayOf } from '../init.ts'
import { isAdmitted } from './campaign-access.ts'

/** Offers are spread over the heartbeat interval of a pool of this fraction of the connected peers. */
const SPREAD_FRACTION = 1 / 2
const NOTICE_ATTEMPTS = 4
const PRUNE_PERIOD = 10 * MINUTE

/** Lists campaigns to the volunteers that they admit, and ends the work of volunteers that are no longer admitted. */
export class AdmissionService {
  readonly #ctx: RequesterContext
  readonly #campaigns: CampaignRegistry
  /** The connected nodes that have applied, and so accept notices, each with the number of its listings. */
  readonly #applied = new Map<NodeId, number>()
  /** Expelled nodes, each with the time until which it may hold a valid ticket for shared data. */
  readonly #voided = new Map<NodeId, Timestamp>()
  /** The campaigns for which tickets have been issued since the start. */
  readonly #ticketed = new WeakSet<Campaign>()
  readonly #abort = new AbortController()

  constructor(ctx: RequesterContext, campaigns: CampaignRegistry) {
    this.#ctx = ctx
    this.#campaigns = campaigns
  }

  /**
   * Handles requests and changes until the returned function is called.
   * @param onAdmitted receives each connected node whose application is accepted
   */
  open(peerCount: () => number, onAdmitted: (node: NodeId) => void): () => void {
    const { mesh, admission, timers, restrictions } = this.#ctx
    const listingFor = (node: NodeId) => {
      const turn = this.#applied.get(node) ?? 0
      if (mesh.isConnected(node)) this.#applied.set(node, turn + 1)
      const open = this.#campaigns.byUrgency().filter((campaign) => isAdmitted(admission, campaign, node))
      return {
        manifests: selectListed(open, turn).map(({ signed }) => signed.bytes),
        spread: heartbeatInterval(peerCount() * SPREAD_FRACTION, 0),
      }
    }
    const apply: typeof admission.apply = (node, application) => {
      try {
        const status = admission.apply(node, application)
        if (status === 'admitted' && mesh.isConnected(node)) onAdmitted(node)
        return status
      } catch (error) {
        throw toRefusal(error)
      }
    }
    const { applyForStanding: limits } = PROTOCOL_LIMITS
    const closers = [
      mesh.handle(COMPUTE_PROTOCOL_IDS.applyForStanding, limits, async ({ from, body }) => {
        const application = decode(body, applicationSchema, limits.maxRequestBytes)
        const status = apply(from, application)
        // A volunteer offers its owner to undo `retired`, but the researcher's move is final.
        const standing = admission.isTransferred(from)
          ? { status: 'blocked', until: null }
          : admission.standingOf(from, undefined, application.isStopped)
        const { inherited = null } = admission.lineageOf(from)
        return encode({ ...listingFor(from), status, standing, inherited })
      }),
      restrictions?.onRestrictionChange((node) => this.askToReapply(node)) ?? (() => {}),
      mesh.onPeer((peer, state) => state === 'disconnected' && this.#applied.delete(peer)),
      admission.onChange((node) => this.#enforce(node)),
      timers.every(PRUNE_PERIOD, () => this.#pruneSiteNodes()),
    ]
    // The last change may have been stored without its effects.
    for (const campaign of this.#campaigns.running()) this.expel(campaign, nodesOf(campaign))
    return () => {
      for (const close of closers) close()
      this.#abort.abort()
    }
  }

  /** Ends the registration and the leases of those of the nodes that the campaign does not admit. */
  expel(campaign: Campaign, nodes: readonly NodeId[]): void {
    const { admission, clock, loop } = this.#ctx
    const { state, signed } = campaign
    const now = clock.now()
    const expelled = nodes.filter((node) => !isAdmitted(admission, campaign, node))
    for (const node of expelled) {
      campaign.turnedAway.delete(node)
      loop.post(campaign, { type: 'departed', now, node, reason: NOT_ADMITTED })
      const losses = state.leases.ofNode(node).map(({ id }) => ({ lease: id, node, reason: NOT_ADMITTED }))
      if (losses.length > 0) loop.post(campaign, { type: 'lost', now, losses })
    }
    const holders = expelled.filter((node) => Object.hasOwn(state.nodes, node))
    if (holders.length === 0 || !(sharedImageOf(signed.manifest) || this.#ticketed.has(campaign))) return
    const until = Math.floor(now + IMAGE_TICKET_LIFETIME)
    for (const node of holders) this.#voided.set(node, until)
    for (const source of nodesOf(campaign)) this.#voidTickets(campaign, source, holders, until)
  }

  /** Notifies a volunteer that begins to serve shared data of the tickets that are void. */
  addSource(campaign: Campaign, source: NodeId): void {
    const { admission, clock } = this.#ctx
    this.#ticketed.add(campaign)
    for (const [node, until] of this.#voided) if (until <= clock.now()) this.#voided.delete(node)
    const nodes = [...this.#voided.keys()].filter((node) => !isAdmitted(admission, campaign, node))
    this.#voidTickets(campaign, source, nodes, Math.floor(clock.now() + IMAGE_TICKET_LIFETIME))
  }

  /** A running campaign still needs to know the site of each node that it has registered. */
  #pruneSiteNodes(): void {
    const { admission, mesh, logger } = this.#ctx
    const running = this.#campaigns.running()
    try {
      admission.pruneSiteNodes(
        (node) => !mesh.isConnected(node) && !running.some(({ state }) => Object.hasOwn(state.nodes, node)),
      )
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the entries of departed computers could not be deleted')
    }
  }

  /** @param changed the node that a change concerns, or undefined if it may concern all */
  #enforce(changed: NodeId | undefined): void {
    for (const campaign of this.#campaigns.running())
      this.expel(campaign, changed === undefined ? nodesOf(campaign) : [changed])
    for (const node of changed === undefined ? this.#applied.keys() : [changed]) this.askToReapply(node)
  }

  /** Does nothing unless the node has applied since it connected. */
  askToReapply(node: NodeId): void {
    if (this.#applied.has(node)) void this.#notify(node, { v: 1, tickets: null })
  }

  #voidTickets(campaign: Campaign, source: NodeId, nodes: readonly NodeId[], until: Timestamp): void {
    if (!isAdmitted(this.#ctx.admission, campaign, source)) return
    for (let at = 0; at < nodes.length; at += MAX_BATCH_ENTRIES) {
      const tickets = { campaign: campaign.signed.id, nodes: nodes.slice(at, at + MAX_BATCH_ENTRIES), until }
      void this.#notify(source, { v: 1, tickets })
    }
  }

  /** Never rejects. A volunteer that misses a notice applies again later, and a ticket expires by itself. */
  async #notify(node: NodeId, notice: object): Promise<void> {
    const { mesh, timers, init, logger } = this.#ctx
    const { signal } = this.#abort
    const options = { signal, timeout: init.requestTimeout, repeatable: true }
    for (
      let failures = 0;
      failures < NOTICE_ATTEMPTS && !signal.aborted && mesh.isConnected(node);
      failures++
    ) {
      try {
        await mesh.request(node, COMPUTE_PROTOCOL_IDS.admissionNotice, encode(notice), options)
        return
      } catch (error) {
        logger.debug({ node, error: errorText(error) }, 'a change of admission was not delivered')
        await timers.sleep(retryDelayOf(init, failures), signal).catch(() => undefined)
      }
    }
  }
}

/** Only a listing reveals a private campaign. The most urgent ones therefore fill half of it, and the others take turns. */
function selectListed(campaigns: readonly Campaign[], turn: number): Campaign[] {
  if (campaigns.length <= MAX_LISTED_CAMPAIGNS) return [...campaigns]
  const half = MAX_LISTED_CAMPAIGNS / 2
  const others = campaigns.slice(half)
  const start = (turn * half) % others.length
  return [...campaigns.slice(0, half), ...[...others.slice(start), ...others].slice(0, half)]
}

function nodesOf({ state }: Campaign): NodeId[] {
  return Object.keys(state.nodes) as NodeId[]
}
