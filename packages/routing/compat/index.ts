export {
  /** @deprecated */ chooseDisjointPaths as disjointPaths,
  /** @deprecated */ type PathCandidate as Path,
} from '../src/paths.ts'
export {
  /** @deprecated */ addStrategyReward as learned,
  /** @deprecated */ type StrategyStats as Experience,
} from '../src/policy.ts'
export {
  /** @deprecated */ type CampaignRouter as CampaignRoutes,
  /** @deprecated */ createRouter as createRoutes,
  /** @deprecated */ type FailureStreak as Failures,
  /** @deprecated */ type NodeRank as Place,
  /** @deprecated */ type NodeRankingPolicy as Route,
  /** @deprecated */ type Router as Routes,
} from '../src/router.ts'
export {
  /** @deprecated */ combinedScore as scoreOf,
  /** @deprecated */ type NodeScoreFactors as Candidate,
  /** @deprecated */ type RankReason as Reason,
  /** @deprecated */ ROUTING_STRATEGIES as STRATEGIES,
  /** @deprecated */ type RoutingStrategy as Strategy,
  /** @deprecated */ scoreByStrategy as worthOf,
} from '../src/score.ts'
