import type { JobWaitsView, ReasonCode, StateReasonView } from '@askee/client'
import type { RuleReasonCode, RuleWarningCode } from '@askee/idle/governor/rules'
import type { ZoneChangeCause } from '@askee/trust'
import { expect, it } from 'vitest'
import { getMessages } from '../../apps/dashboard/src/i18n/all.ts'
import * as english from '../../apps/dashboard/src/i18n/english.ts'
import { describeMeasurement, describeReason } from '../../apps/dashboard/src/i18n/status-text.ts'
import type { Catalogs } from '../../apps/dashboard/test/catalog-types.ts'
import type { CopyWarning } from '../../packages/core/src/copied-text.ts'
import type { ConnectionLimit } from '../../packages/network/src/connections/limit.ts'
import type { PeerPath } from '../../packages/network/src/reach/paths.ts'
import type { DialFailureCause } from '../../packages/network/src/transports/connect-error.ts'

type Texts<Code extends string> = Record<Code, string | string[]>

/** Where a catalog has the texts for each kind of code. */
interface CodeTexts {
  reasons: Texts<ReasonCode>
  timeline: { waits: Texts<RuleReasonCode> }
  rules: { contradictions: Texts<RuleWarningCode> }
  trust: { causes: Texts<ZoneChangeCause | 'expired'> }
  campaigns: {
    reasons: {
      tasks: Texts<JobWaitsView['tasks'][number]['reason']>
      machines: Texts<JobWaitsView['machines'][number]['reason']>
    }
  }
  /** Only the command reads shares. */
  copyWarnings: Texts<Exclude<CopyWarning['code'], 'damaged-share'>>
  network: {
    paths: { reasons: Texts<PeerPath['reason']> }
    first: { remedies: Texts<DialFailureCause> }
    full: { remedies: Texts<ConnectionLimit['limitedBy']> }
  }
}

// This does not compile while a language lacks the text of a code.
undefined as unknown as Catalogs satisfies Record<keyof Catalogs, CodeTexts>

const messages = getMessages('en')

it.each([...Object.keys(messages.reasons), 'rules/newer', 'constructor'])(
  'GOV-4 the command and the window word %s and its measurement identically',
  (code) => {
    const times = { since: 0, until: null }
    const reason: StateReasonView = {
      code,
      source: 'rules',
      action: 'stop',
      measured: 0,
      threshold: 7,
      ...times,
    }
    expect(english.explainReason(code)).toBe(describeReason(code, messages))
    expect(english.explainMeasurement(reason)).toBe(describeMeasurement(reason, messages, String))
  },
)
