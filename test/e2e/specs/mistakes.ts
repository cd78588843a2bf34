import type { SourceMutation } from './record-mutant.ts'

/** Bugs in the product's code, each with the event of its trace that a specification must refuse. */
export const MISTAKES: readonly (SourceMutation & { readonly mistake: string; readonly refused: object })[] =
  [
    {
      mistake: 'f equal answers are enough',
      file: 'packages/requester/src/coordinator/verification/arbiters/majority.ts',
      replace: 'if (leading.length > config.f) {',
      with: 'if (leading.length >= config.f) {',
      ...{ module: './recordings.ts', record: 'recordVotingTraces' },
      refused: { event: 'accepted' },
    },
    {
      mistake: 'the majority decides although there is a referee',
      file: 'packages/requester/src/coordinator/verification/rules/task.ts',
      replace: '({ second }) => second.length > 0',
      with: '({ leading, second }) => second.length >= leading.length && second.length > 0',
      ...{ module: './referee-recording.ts', record: 'recordRefereeTraces' },
      refused: { event: 'accepted' },
    },
    {
      mistake: 'the results of a proven liar are not computed again',
      file: 'packages/requester/src/coordinator/verification/review.ts',
      replace: 'updateReferee(ctx, { reviewFrom: 0 })',
      with: '{}',
      ...{ module: './referee-recording.ts', record: 'recordRefereeTraces' },
      refused: { event: 'finished' },
    },
    {
      mistake: 'a verified answer vouches for all other answers of its node',
      file: 'packages/requester/src/coordinator/verification/provisional.ts',
      replace: 'return orderOf(one, other) < 0',
      with: 'return true',
      ...{ module: './recordings.ts', record: 'recordAdaptiveCampaigns' },
      refused: { event: 'taken' },
    },
    {
      mistake: 'a task begins under a revoked consent',
      file: 'packages/consent/src/life/machine.ts',
      replace: "(state.phase === 'granted' || state.phase === 'renewed') &&",
      with: "(state.phase === 'granted' || state.phase === 'renewed' || state.phase === 'revoked') &&",
      ...{ module: './consent-recording.ts', record: 'recordConsentTraces' },
      refused: { event: 'begun' },
    },
    {
      mistake: 'a node leaves quarantine as trusted',
      file: 'packages/trust/src/trust-state.ts',
      replace:
        "return trustStateAt({ ...state, zone: 'monitored', since, until: null, releasedAt: since }, now)",
      with: "return { ...state, zone: 'trusted', since, until: null }",
      ...{ module: './recordings.ts', record: 'recordTrustStoreTrace' },
      refused: { event: 'passed', zone: 'trusted' },
    },
    {
      mistake: 'a fragment is refreshed only when it expires',
      file: 'packages/personality/src/fragments/publisher.ts',
      replace: 'const refresh = Math.min(lifetime / 2,',
      with: 'const refresh = Math.min(lifetime,',
      ...{ module: './fragments-recording.ts', record: 'recordFragmentTraces' },
      refused: { event: 'passed' },
    },
  ]
