import { DEFAULT_RULES, type Rules } from '@askee/governor/rules'
import { describe, expect, it } from 'vitest'
import { EMPTY_BACKUP, type LocalState, mergeLocalState, seeRules } from '../src/lasting/backup.ts'
import type { Backup } from '../src/lasting/content.ts'
import { listWiderRules } from '../src/lasting/rules.ts'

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
