import { DEFAULT_RULES, listWiderRules, type Rules } from '@askee/idle/governor/rules'
import { describe, expect, it } from 'vitest'
import {
  EMPTY_BACKUP,
  type LocalState,
  mergeLocalState,
  mergeVersions,
  seeRules,
} from '../src/lasting/backup.ts'
import type { Backup } from '../src/lasting/content.ts'
import { type ProjectStores, readLocalProjects } from '../src/lasting/projects.ts'

const STRICT: Rules = { ...DEFAULT_RULES, hours: [{ from: 0, to: 60 }], programs: ['game'], traffic: 1 }
const project = (id: string, at: number) =>
  ({ id, at, addresses: [] }) as unknown as Backup['projects'][number]
const BLANK: LocalState = {
  ...EMPTY_BACKUP,
  projects: [],
  removals: () => [],
  rules: DEFAULT_RULES,
  isDefault: true,
}

describe('a backup', () => {
  it('PER-8 loses a project only by a removal that is later than its consent', () => {
    const saved = {
      ...EMPTY_BACKUP,
      projects: [project('lost', 1), project('left', 1), project('rejoined', 3)],
    }
    const removals = () => ['left', 'rejoined'].map((id) => ({ id, at: 2 }))
    const first = mergeLocalState(saved, null, { ...BLANK, removals }, 9)
    // The consents are lost now, and an old version has appeared.
    const second = mergeLocalState({ ...first, projects: saved.projects }, null, BLANK, 9)
    for (const { projects } of [first, second])
      expect(projects.map(({ id }) => id)).toEqual(['rejoined', 'lost'])
  })

  it('PER-8 starts again without a restored project that the user has declined', () => {
    const local: LocalState = {
      ...BLANK,
      projects: [{ ...project('declined', 0), isLive: false }],
      removals: (isSaved) => (isSaved('declined') ? [{ id: 'declined', at: 1 }] : []),
    }
    expect(mergeLocalState(EMPTY_BACKUP, null, local, 9).projects).toEqual([])
  })

  it('PER-8 keeps rules that were lost, and follows those that the user changes', () => {
    let state = { backup: EMPTY_BACKUP, seen: seeRules(BLANK) }
    const observe = (rules: Rules | null, isDefault: boolean) => {
      const local = { ...BLANK, rules, isDefault }
      state = { backup: mergeLocalState(state.backup, state.seen, local, 9), seen: seeRules(local) }
      return state.backup.rules
    }
    const quiet = { ...DEFAULT_RULES, away: 25 }
    expect([observe(quiet, true), observe(DEFAULT_RULES, true)]).toEqual([quiet, DEFAULT_RULES])
    expect([observe(STRICT, false), observe(DEFAULT_RULES, true), observe(null, true)]).toEqual([
      STRICT,
      STRICT,
      STRICT,
    ])
    expect(observe(DEFAULT_RULES, false)).toEqual(DEFAULT_RULES)
  })
})

it('PER-8 ignores the postdated times in a published version', () => {
  const saved = { ...EMPTY_BACKUP, projects: [project('own', 1)], rules: STRICT, rulesAt: 1 }
  const header = { node: 'thief', consentedAt: 2, life: { birth: null, place: null } }
  const forged = { removed: [{ id: 'own', at: 1e300 }], rules: DEFAULT_RULES, rulesAt: 1e300 }
  expect(mergeVersions(saved, [{ at: 2, content: { ...EMPTY_BACKUP, ...header, ...forged } }])).toEqual(saved)
})

it.each([
  [
    'the user declines an invitation',
    1,
    [
      ['expired', 1],
      ['refused', null, 'no'],
    ],
  ],
  [
    'the user revokes the latest consent',
    1,
    [
      ['expired', 1],
      ['revoked', 2],
    ],
  ],
  [
    'an invitation is withdrawn',
    0,
    [
      ['expired', 1],
      ['refused', null, 'it was withdrawn'],
    ],
  ],
  [
    'a consent replaces another',
    0,
    [
      ['revoked', 1],
      ['expired', 2],
    ],
  ],
] as const)('PER-8 when %s, the backup records %i removals', (_, count, history) => {
  const terms = { purposes: [], data: [], permissions: { tasks: { kinds: [] }, monitoring: {} } }
  const entries = history.map(([phase, notBefore, reason], changed) => ({
    ...{ id: reason, phase, changed, terms, manifest: { requester: 'project', terms } },
    claims: notBefore && { notBefore },
  }))
  const stores = {
    consents: { list: () => entries, history: { entries: (reason: string) => [{ content: { reason } }] } },
    invitations: { peersOf: () => [], intermediariesOf: () => ({}) },
  }
  expect(readLocalProjects(stores as unknown as ProjectStores).removals(() => true)).toHaveLength(count)
})

it('PER-8 every rule can be wider than this computer’s', () => {
  const wider: Required<Rules> = {
    hours: [{ from: 30, to: 61 }],
    away: 51,
    here: 1,
    awayAfter: 9,
    processor: null,
    processorFor: 4,
    network: 2,
    networkFor: 4,
    memory: 81,
    battery: null,
    temperature: null,
    metered: 'work',
    programs: ['other'],
    stayAwake: true,
    traffic: 2,
  }
  for (const [rule, value] of Object.entries(wider))
    expect(listWiderRules(STRICT, { ...STRICT, [rule]: value }), rule).toHaveLength(1)
  expect(listWiderRules(STRICT, DEFAULT_RULES)).toEqual(['hours', 'not beside', 'traffic'])
  expect(listWiderRules(DEFAULT_RULES, STRICT)).toEqual([])
})
