import type { DamageView, StateReasonView } from '@askee/client'
import type { ConsentEntry } from '@askee/consent'
import { expect, it } from 'vitest'
import { addStandings, isRepairSettled } from '../../../src/features/governor/idle-reasons.ts'

it('GOV-4 a refusal precedes the rules only if every project refuses, and never a pause', () => {
  const reasons = [
    { code: 'person/paused', source: 'person' },
    { code: 'rules/user-active', source: 'rules' },
  ] as StateReasonView[]
  const codes = (...projects: string[]): string[] =>
    addStandings(
      reasons,
      projects.map((requester) => ({ live: true, manifest: { requester } }) as ConsentEntry),
      (requester) => ({ status: requester === 'moved' ? 'retired' : 'admitted', until: null }),
    ).map(({ code }) => code)
  expect(codes('moved')).toEqual(['person/paused', 'admission/retired', 'rules/user-active'])
  expect(codes('moved', 'other')).toEqual(['person/paused', 'rules/user-active', 'admission/retired'])
})

it('STO-3 the notice of a repair goes when its owner has dealt with the restriction', () => {
  const damage = (outcome: DamageView['outcome']) => ({ outcome, at: 5 }) as DamageView
  const consent = (phase: string, changed: number, tokens = ['token']) =>
    ({ phase, changed, tokens }) as unknown as ConsentEntry
  const isSettled = (...entries: ConsentEntry[]) =>
    isRepairSettled(damage('consents-suspended'), entries, false)
  expect(isSettled(consent('granted', 6))).toBe(true)
  expect(isSettled(consent('granted', 6), consent('suspended', 5))).toBe(false)
  // The repair lost every consent that was live.
  expect(isSettled(consent('revoked', 1), consent('invited', 6, []))).toBe(false)
  expect([true, false].map((isPaused) => isRepairSettled(damage('paused'), [], isPaused))).toEqual([
    false,
    true,
  ])
  expect(isRepairSettled(damage('work-stopped'), [consent('granted', 6)], false)).toBe(false)
})
