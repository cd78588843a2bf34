/** Ranks nodes for assignments and relays. Whether a node is eligible at all is decided elsewhere. */

export * from './deprecated.ts'
export { disjointPaths, type Path } from './paths.ts'
export { nextStrategy, recordReward, type StrategyStats } from './policy.ts'
export type { RankReason } from './reasons.ts'
export {
  type CampaignRouter,
  createRouter,
  type FailureStreak,
  type Rank,
  type Ranking,
  type Router,
} from './router.ts'
export { type Candidate, combinedScore, STRATEGIES, type Strategy, scoreByStrategy } from './score.ts'
