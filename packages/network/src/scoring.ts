import type { NodeId, TopicName, TopicRules } from '@askee/core'
import type { GossipsubOpts } from '@libp2p/gossipsub'
import { MAX_DEFAULT_CONNECTIONS } from './defaults.ts'

/**
 * Peer scoring parameters (gossipsub 1.1 specification, "Peer Scoring"), derived from each topic's declared rate. All
 * topics have equal weight.
 *
 * - **Invalid messages (P4).** The penalty is 4 × count². Five invalid messages within a few minutes cost 100 points, which
 * takes even a peer with the maximum score (10) below `GRAYLIST_SCORE`, where its messages are ignored.
 * - **First deliveries (P2).** They earn up to half of the maximum score. Each of the D = 6 gossip mesh peers is expected to
 * deliver a sixth of the messages of ten minutes. The count is capped at twice that, so a flood of valid messages earns no more.
 * - **Time in the mesh (P1).** One hour earns the other half.
 * - **Missing deliveries (P3).** Weight 0. Declared rates are peak rates, so this penalty would prune honest peers on
 * every quiet night. If a peer withholds a message, other peers still advertise the message by IHAVE gossip.
 * - **Quarantine (P5).** An excluded peer's score is negative whatever it has earned, which prunes it from the mesh. The score
 * stays above `PUBLISH_SCORE`, so that the peer can still revoke a consent, and learn of a campaign in which to pass audits.
 * - **IP colocation (P6).** If more than 50 peers share an address, new ones do not enter the mesh. The weight is so small that
 * even a whole campus behind one address stays above `GOSSIP_SCORE`, and thus still sends and receives all messages.
 */
export const GRAYLIST_SCORE = -80
const GOSSIP_SCORE = -10
export const PUBLISH_SCORE = -50
/** Maximum positive score of a peer, across all topics. */
const MAX_SCORE = 10
const EXCLUDED_SCORE = -2 * MAX_SCORE
const INVALID_WEIGHT = -4
/** How long a message affects the score of the peer that delivered it. */
const DECAY_SECONDS = 600
/** Target number of gossip mesh peers per topic (gossipsub's D). */
const MESH_DEGREE = 6
const HOUR_SECONDS = 3600
/** Interval of score decay. It is long because each decay wakes the CPU. */
const DECAY_INTERVAL_MS = 10_000
/** A score counter that decays below this value is reset to zero. */
const DECAY_TO_ZERO = 0.01
const PEERS_BEHIND_ONE_ADDRESS = 50
/** How many messages a peer may advertise and then fail to deliver without penalty. A laptop going to sleep causes a few. */
const TOLERATED_MISBEHAVIOUR = 6

type ScoreParams = NonNullable<GossipsubOpts['scoreParams']>
type TopicScoreParams = NonNullable<ScoreParams['topics']>[string]

/** Returns the decay factor per interval that reduces a counter to `DECAY_TO_ZERO` within `seconds`. */
export function getScoreDecayFactor(seconds: number): number {
  return DECAY_TO_ZERO ** (DECAY_INTERVAL_MS / 1000 / seconds)
}

/**
 * Derives a topic's gossipsub score parameters from its expected message rate.
 * @param topics the number of topics that share the maximum score
 */
export function topicScoreParams(rules: TopicRules, topics: number): TopicScoreParams {
  const half = MAX_SCORE / 2 / topics
  const decay = getScoreDecayFactor(DECAY_SECONDS)
  // A counter fed at a steady rate settles at rate / (1 − decay).
  const expectedFirst = Math.max(1, rules.expectedRatePerSecond / MESH_DEGREE / (1 - decay))
  return {
    topicWeight: 1,
    timeInMeshQuantum: 1000,
    timeInMeshCap: HOUR_SECONDS,
    timeInMeshWeight: half / HOUR_SECONDS,
    firstMessageDeliveriesDecay: decay,
    firstMessageDeliveriesCap: 2 * expectedFirst,
    firstMessageDeliveriesWeight: half / (2 * expectedFirst),
    meshMessageDeliveriesWeight: 0,
    meshMessageDeliveriesDecay: decay,
    meshMessageDeliveriesCap: 1,
    meshMessageDeliveriesThreshold: 1,
    meshMessageDeliveriesWindow: 10,
    meshMessageDeliveriesActivation: 1000,
    meshFailurePenaltyWeight: 0,
    meshFailurePenaltyDecay: decay,
    invalidMessageDeliveriesWeight: INVALID_WEIGHT,
    invalidMessageDeliveriesDecay: decay,
  }
}

export function peerScoreOptions(
  topics: ReadonlyMap<TopicName, TopicRules>,
  isExcluded: (peer: NodeId) => boolean = () => false,
): Required<Pick<GossipsubOpts, 'scoreParams' | 'scoreThresholds'>> {
  return {
    scoreParams: {
      topics: Object.fromEntries(
        [...topics].map(([topic, rules]) => [topic, topicScoreParams(rules, topics.size)]),
      ),
      topicScoreCap: MAX_SCORE,
      appSpecificWeight: 1,
      appSpecificScore: (peer) => (isExcluded(peer as NodeId) ? EXCLUDED_SCORE : 0),
      IPColocationFactorWeight: GOSSIP_SCORE / MAX_DEFAULT_CONNECTIONS ** 2,
      IPColocationFactorThreshold: PEERS_BEHIND_ONE_ADDRESS,
      IPColocationFactorWhitelist: new Set(['127.0.0.1', '::1']),
      behaviourPenaltyWeight: -5,
      behaviourPenaltyThreshold: TOLERATED_MISBEHAVIOUR,
      behaviourPenaltyDecay: getScoreDecayFactor(DECAY_SECONDS),
      decayInterval: DECAY_INTERVAL_MS,
      decayToZero: DECAY_TO_ZERO,
      retainScore: HOUR_SECONDS * 1000,
    },
    scoreThresholds: {
      gossipThreshold: GOSSIP_SCORE,
      publishThreshold: PUBLISH_SCORE,
      graylistThreshold: GRAYLIST_SCORE,
      acceptPXThreshold: MAX_SCORE,
      opportunisticGraftThreshold: 1,
    },
  }
}
