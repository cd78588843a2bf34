// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link StrategyStats}. */
export type { StrategyStats as Experience } from './policy.ts'
/** @deprecated Use {@link addStrategyReward}. */
export { addStrategyReward as learned } from './policy.ts'
/** @deprecated Use {@link RankReason}. */
export type { RankReason as Reason } from './score.ts'
/** @deprecated Use {@link CampaignRouter}. */
export type { CampaignRouter as CampaignRoutes } from './router.ts'
/** @deprecated Use {@link FailureStreak}. */
export type { FailureStreak as Failures } from './router.ts'
/** @deprecated Use {@link NodeRank}. */
export type { NodeRank as Place } from './router.ts'
/** @deprecated Use {@link NodeRankingPolicy}. */
export type { NodeRankingPolicy as Route } from './router.ts'
/** @deprecated Use {@link Router}. */
export type { Router as Routes } from './router.ts'
/** @deprecated Use {@link createRouter}. */
export { createRouter as createRoutes } from './router.ts'
/** @deprecated Use {@link scoreByStrategy}. */
export { scoreByStrategy as worthOf } from './score.ts'
/** @deprecated Use {@link combinedScore}. */
export { combinedScore as scoreOf } from './score.ts'
/** @deprecated Use {@link PathCandidate}. */
export type { PathCandidate as Path } from './paths.ts'
/** @deprecated Use {@link chooseDisjointPaths}. */
export { chooseDisjointPaths as disjointPaths } from './paths.ts'
/** @deprecated Use {@link NodeScoreFactors}. */
export type { NodeScoreFactors as Candidate } from './score.ts'
/** @deprecated Use {@link ROUTING_STRATEGIES}. */
export { ROUTING_STRATEGIES as STRATEGIES } from './score.ts'
/** @deprecated Use {@link RoutingStrategy}. */
export type { RoutingStrategy as Strategy } from './score.ts'
