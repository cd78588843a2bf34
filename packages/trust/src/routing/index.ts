/** Ranks nodes as candidates for running tasks and for relaying traffic. Other packages decide which nodes are eligible. */

export { chooseDisjointPaths, type PathCandidate } from './paths.ts'
export { addStrategyReward, nextStrategy, type StrategyStats } from './policy.ts'
export {
  type CampaignRouter,
  createRouter,
  type FailureStreak,
  type NodeRank,
  type NodeRankingPolicy,
  type Router,
} from './router.ts'
export {
  combinedScore,
  type NodeScoreFactors,
  type RankReason,
  ROUTING_STRATEGIES,
  type RoutingStrategy,
  scoreByStrategy,
} from './score.ts'
