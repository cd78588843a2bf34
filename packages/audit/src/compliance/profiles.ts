import { type ComplianceProfile, parseProfile } from './profile.ts'

/** A retention rule for all regions. The periods are in days, and a maximum of null means no limit. */
function retain(name: string, actions: string[], leastDays: number, mostDays: number | null, source: string) {
  return { name, actions, regions: 'all', leastDays, mostDays, source }
}

/** The evidence rule that a consent must be granted before it is used. */
function grantBeforeUse(name: string, source: string) {
  return { kind: 'before', name, act: 'consent.used', needs: 'consent.granted', source }
}

/** The evidence rule that the log must be verified at least every `days` days. */
function verifyEvery(name: string, days: number, source: string) {
  return { kind: 'every', name, act: 'audit.verified', days, source }
}

/** The actions of audit events that reveal when a person's machine was active. */
const SESSIONS = ['consent.used', 'consent.told']

/** The built-in compliance profiles by ID. They are a starting point, not legal advice. */
export const COMPLIANCE_PROFILES: ReadonlyMap<string, ComplianceProfile> = new Map(
  [
    {
      id: 'gdpr',
      title: 'General Data Protection Regulation (EU) 2016/679',
      retention: [
        // Events about the audit log itself, such as exports, are never purged.
        retain(
          'custody',
          ['audit.*', 'erasure.*'],
          0,
          null,
          'chain of custody; the acts name subjects only under the key that erasure destroys',
        ),
        {
          ...retain('sessions-eu', SESSIONS, 0, 90, 'Art. 5(1)(e), storage limitation; the 90 days are ours'),
          regions: ['EU'],
        },
        retain('sessions', SESSIONS, 0, 365, 'Art. 5(1)(e); the year is ours'),
        retain(
          'consents',
          ['consent.*'],
          365,
          1_095,
          'Art. 7(1): consent must be shown; the three years are ours, after usual limitation periods',
        ),
        retain('other', ['*'], 0, 365, 'Art. 5(1)(e); the year is ours'),
      ],
      evidence: [grantBeforeUse('consent-before-use', 'Art. 6(1)(a), Art. 7(1)')],
      erasure: { withinDays: 30, source: 'Art. 12(3): within one month' },
      unchecked: ['personal data in tasks', 'notices to people', 'transfers abroad', 'reports of breaches'],
    },
    {
      id: 'hipaa',
      title: 'HIPAA Security Rule, 45 CFR part 164 subpart C',
      retention: [retain('documentation', ['*'], 2_192, null, '164.316(b)(2)(i): six years')],
      evidence: [
        grantBeforeUse('authorization-before-use', '164.508(a)(1)'),
        verifyEvery(
          'review-of-activity',
          90,
          '164.308(a)(1)(ii)(D): regular review of audit logs; the 90 days are ours',
        ),
        { kind: 'cosigned', name: 'integrity', days: 30, source: '164.312(c)(1); the 30 days are ours' },
      ],
      erasure: null,
      unchecked: [
        'health data in tasks',
        'business associate agreements',
        'risk analysis',
        'physical safeguards',
      ],
    },
    {
      id: 'soc2',
      title: 'SOC 2, AICPA Trust Services Criteria (2017)',
      retention: [
        retain(
          'period-of-audit',
          ['*'],
          365,
          null,
          'the usual period of a type 2 report; the criteria name no figure',
        ),
      ],
      evidence: [
        grantBeforeUse('authorization-before-use', 'CC6.1, logical access'),
        verifyEvery('evaluation', 30, 'CC4.1, ongoing evaluations; the 30 days are ours'),
        { kind: 'cosigned', name: 'integrity', days: 7, source: 'CC7.2, monitoring; the 7 days are ours' },
      ],
      erasure: null,
      unchecked: ['governance', 'risk assessment', 'change management', 'incident response', 'vendors'],
    },
  ].map((data) => [data.id, parseProfile(data)]),
)
