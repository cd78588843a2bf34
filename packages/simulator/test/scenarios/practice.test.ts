import type { PracticeStep, WorkStateView } from '@askee/client'
import { expect, it } from 'vitest'
import { advanceProgress } from '../../src/scenarios/practice/progress.ts'

const GRANTED = { phase: 'granted', textDigest: 'digest' } as const
const frozenBy = (code: string, running: object[]) =>
  ({ state: 'waiting', reasons: [{ code, action: 'freeze' }], running }) as WorkStateView

it.each<[string, PracticeStep[], WorkStateView, boolean]>([
  ['input during a task', ['watch'], frozenBy('rules/touched', [{}]), true],
  ['input without a task', ['watch'], frozenBy('rules/touched', []), false],
  ['input before the picture', [], frozenBy('rules/touched', [{}]), false],
  ['heat', ['watch'], frozenBy('safety/hot', [{}]), false],
])('DSK-9 decides whether %s completes the step of freezing', (_, done, state, expected) => {
  expect(advanceProgress({ done, tiles: [] }, GRANTED, state).done.includes('freeze')).toBe(expected)
})

it('DSK-9 ticks no skipped step when the consent expires', () => {
  const unused = { ...frozenBy('consent/none', []), state: 'unused' } as const
  expect(advanceProgress({ done: [], tiles: [1, 0] }, { ...GRANTED, phase: 'expired' }, unused)).toEqual({
    done: ['scan', 'agree'],
    work: 'none',
    ended: 'expired',
  })
})
