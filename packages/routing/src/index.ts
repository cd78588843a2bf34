/** Ranks nodes as candidates for running tasks and for relaying traffic. Other packages decide which nodes are eligible. */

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
