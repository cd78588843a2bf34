import type { ConsentRegistry, RevocationNotifier } from '@askee/consent'
import { BoundedMap, type CampaignId, type Clock, type NodeId } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import type { Requester, VolunteerLoad } from '@askee/requester'
import type { VolunteerRoster } from '../volunteers/roster.ts'

/** Maximum volunteers tracked, several times the most that a node can connect. The least recently active is forgotten first. */
const MAX_VOLUNTEERS = 100_000
/** A volunteer without a task for this long gives way to other volunteers on a full node. */
const DORMANT_AFTER = 30 * MINUTE

/**
 * Tracks the peers that hold a live consent of this node or have offered to work for it. When capacity is short, these peers
 * have priority, because an attacker can create any number of unknown peer IDs at no cost.
 */
export interface KnownPeers {
  /** Whether the peer holds a live consent of this node's user. */
  isAdmitted(peer: NodeId): boolean
  /**
   * Whether the peer holds a live consent of this node's user, or has made a verified offer to this node. This is a
   * weaker sign of trust than `isAdmitted`, because any peer can volunteer for a task.
   */
  isKnown(peer: NodeId): boolean
  /** Whether the peer holds a live consent of this node's user, or has given this node a consent that is not known to have ended. */
  isPartner(peer: NodeId): boolean
  /** Whether the peer is known only as a volunteer, and has long had no task. Offers and pause notices do not count. */
  isDormant(peer: NodeId): boolean
  /** Records a volunteer that has made a verified offer with the token `consent`, or that worked for this node before a restart. */
  addVolunteer(peer: NodeId, consent?: string): void
  /** From now on, records the volunteers' work, and forgets those that are accused or whose consent is revoked. */
  observe(requester: Pick<Requester, 'onEvent' | 'onVolunteerLoad'>, revocations: RevocationNotifier): void
  /** From now on, counts the roster's volunteers as partners. The roster needs the mesh, and so is created later. */
  observeRoster(roster: Pick<VolunteerRoster, 'hasConsent'>): void
}

interface Volunteer {
  consent?: string | undefined
  /** The campaigns in which the volunteer has tasks. */
  readonly campaigns: Set<CampaignId>
  /** When the volunteer became known or last had a task, on the monotonic clock. */
  lastWork: number
}

export function createKnownPeers(
  consents: Pick<ConsentRegistry, 'hasLiveConsent'>,
  clock: Clock,
): KnownPeers {
  const volunteers = new BoundedMap<NodeId, Volunteer>(MAX_VOLUNTEERS)
  let roster: Pick<VolunteerRoster, 'hasConsent'> | undefined
  const isAdmitted = (peer: NodeId): boolean => consents.hasLiveConsent(peer)

  function addVolunteer(peer: NodeId, consent?: string): void {
    const volunteer: Volunteer = volunteers.get(peer) ?? { campaigns: new Set(), lastWork: clock.monotonic() }
    volunteer.consent = consent ?? volunteer.consent
    volunteers.set(peer, volunteer)
  }

  function recordLoad({ node, campaign, tasks, consent }: VolunteerLoad): void {
    const volunteer = volunteers.get(node)
    if (volunteer === undefined) return
    volunteer.consent ??= consent
    if (tasks > 0) volunteer.campaigns.add(campaign)
    else if (volunteer.campaigns.delete(campaign)) volunteer.lastWork = clock.monotonic()
  }

  return {
    isAdmitted,
    isKnown: (peer) => volunteers.has(peer) || isAdmitted(peer),
    isPartner: (peer) => roster?.hasConsent(peer) === true || isAdmitted(peer),
    isDormant(peer) {
      const volunteer = volunteers.get(peer)
      if (volunteer === undefined || volunteer.campaigns.size > 0) return false
      return clock.monotonic() - volunteer.lastWork > DORMANT_AFTER && !isAdmitted(peer)
    },
    addVolunteer,
    observeRoster(next) {
      roster = next
    },
    observe(requester, revocations) {
      requester.onVolunteerLoad(recordLoad)
      requester.onEvent((event) => {
        if (event.type === 'accused') volunteers.delete(event.accusation.node)
      })
      revocations.onRevoked(({ tokens }) => {
        for (const { id, subject } of tokens) {
          if ((volunteers.get(subject)?.consent ?? id) === id) volunteers.delete(subject)
        }
      })
    },
  }
}
