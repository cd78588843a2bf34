import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { prepareTlc } from '../../scripts/tlc.ts'
import type { SourceMutation } from './record-mutant.ts'
import { findViolation } from './replay.ts'

const RECORD_MUTANT = fileURLToPath(new URL('record-mutant.ts', import.meta.url))

const mistakes: readonly (SourceMutation & { readonly mistake: string; readonly refused: object })[] = [
  {
    mistake: 'f equal answers are enough',
    file: 'packages/requester/src/coordinator/arbiters/majority.ts',
    replace: 'if (leading.length > config.f) {',
    with: 'if (leading.length >= config.f) {',
    ...{ module: './recordings.ts', record: 'recordVotingTraces' },
    refused: { event: 'accepted' },
  },
  {
    mistake: 'the majority decides although there is a referee',
    file: 'packages/requester/src/coordinator/refereed-decision.ts',
    replace: 'if (second.length > 0) return',
    with: 'if (second.length >= leading.length && second.length > 0) return',
    ...{ module: './referee-recording.ts', record: 'recordRefereeTraces' },
    refused: { event: 'accepted' },
  },
  {
    mistake: 'the results of a proven liar are not computed again',
    file: 'packages/requester/src/coordinator/review.ts',
    replace: 'updateReferee(ctx, { reviewFrom: 0 })',
    with: '{}',
    ...{ module: './referee-recording.ts', record: 'recordRefereeTraces' },
    refused: { event: 'finished' },
  },
  {
    mistake: 'a verified answer vouches for all other answers of its node',
    file: 'packages/requester/src/coordinator/provisional.ts',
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
    replace: "return trustStateAt({ ...state, zone: 'monitored', since: state.until, until: null }, now)",
    with: "return { ...state, zone: 'trusted', since: state.until, until: null }",
    ...{ module: './recordings.ts', record: 'recordTrustStoreTrace' },
    refused: { event: 'passed', zone: 'trusted' },
  },
  {
    mistake: 'a fragment is refreshed only when it expires',
    file: 'packages/fragments/src/publisher.ts',
    replace: 'const refresh = Math.min(lifetime / 2,',
    with: 'const refresh = Math.min(lifetime,',
    ...{ module: './fragments-recording.ts', record: 'recordFragmentTraces' },
    refused: { event: 'passed' },
  },
]

const missing = await prepareTlc()

describe.skipIf(missing !== null)('the specifications reject traces of code with a seeded bug', () => {
  it.each(mistakes)(
    'SPC-1 rejects the trace of code with this bug: $mistake',
    async ({ mistake: _, refused, ...change }) => {
      const { status, stdout, stderr } = spawnSync(
        process.execPath,
        [RECORD_MUTANT, JSON.stringify(change)],
        {
          encoding: 'utf8',
          maxBuffer: 1 << 26,
        },
      )
      expect(status, stderr).toBe(0)
      const refusal = await findViolation(JSON.parse(stdout))
      expect(JSON.parse(refusal?.split('\n').at(-1) ?? 'null')).toMatchObject(refused)
    },
  )
})
