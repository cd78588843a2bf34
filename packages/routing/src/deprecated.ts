/** @deprecated Use {@link StrategyStats}. */
export type { StrategyStats as Experience } from './policy.ts'
/** @deprecated Use {@link recordReward}. */
export { recordReward as learned } from './policy.ts'
/** @deprecated Use {@link RankReason}. */
export type { RankReason as Reason } from './reasons.ts'
/** @deprecated Use {@link CampaignRouter}. */
/** @deprecated Use {@link FailureStreak}. */
/** @deprecated Use {@link Rank}. */
/** @deprecated Use {@link Ranking}. */
/** @deprecated Use {@link Router}. */
export type {
  CampaignRouter as CampaignRoutes,
  FailureStreak as Failures,
  Rank as Place,
  Ranking as Route,
  Router as Routes,
} from './router.ts'
/** @deprecated Use {@link createRouter}. */
export { createRouter as createRoutes } from './router.ts'
/** @deprecated Use {@link scoreByStrategy}. */
export { scoreByStrategy as worthOf } from './score.ts'
