import type { WorkStateView } from '@askee/client'
import { describe, expect, it } from 'vitest'
import { formatWorkState, parsePauseDuration } from '../src/commands/volunteer/work-state.ts'

const none = { until: null, measured: null, threshold: null }
const state: WorkStateView = { state: 'waiting', since: 0, until: null, next: null, reasons: [], running: [] }

describe('askee why and askee pause', () => {
  it('GOV-4 askee why explains known reason codes in sentences, and names unknown codes', () => {
    const known = { ...none, code: 'work/none', source: 'work', since: 0, action: 'wait' } as const
    const later = { ...known, code: 'rules/cpu-busy', source: 'rules', measured: 31, threshold: 20 } as const
    expect(formatWorkState({ ...state, reasons: [later, known] }).slice(1)).toEqual([
      'The reason is “rules/cpu-busy”, which a newer version of Askee can explain. 31; 20 is needed.',
      'No project has work for this computer now.',
    ])
    const evening = new Date(2026, 0, 5, 22).getTime()
    const hours = { ...later, code: 'rules/hours', measured: null, threshold: null, until: evening }
    expect(formatWorkState({ ...state, next: evening, reasons: [hours] }).at(-1)).toBe(
      'It may continue at 2026-01-05 22:00, if nothing else comes up.',
    )
  })

  it('GOV-4 askee why prints a reason, then its measured values, then a remedy', () => {
    const until = new Date(2026, 0, 5, 22).getTime()
    const reason = {
      code: 'rules/user-active',
      source: 'rules',
      since: 0,
      until,
      measured: 1,
      threshold: 10,
    } as const
    expect(formatWorkState({ ...state, reasons: [{ ...reason, action: 'freeze' }] })[1]).toBe(
      'You are using it. You have been away for 1 of 10 minutes. At least until 2026-01-05 22:00. Work now with: askee resume --for 30m',
    )
  })

  it('GOV-4 askee why escapes control characters in a requester’s name and purpose', () => {
    const task = { lease: 'a', campaign: 'b', requester: 'node', kind: 'ml-training', since: 0, consent: 'c' }
    const running = [{ ...task, name: 'Lab\u001b[2J', purpose: 'x\ny', limitMs: 1, ends: 1 }]
    const line = formatWorkState({ ...state, state: 'working', running }).at(-1)
    expect(line).toMatch(/^ {2}for "Lab\\u\{1b\}\[2J": "x\\u\{a\}y", since /)
  })

  it('GOV-10 askee why names the cause of failed tasks, and prints its message as text', () => {
    const error = { code: 'gpu/melted', message: 'a\u001bb' }
    const reason = { ...none, code: 'task/unknown', source: 'work', since: 0, action: 'wait', error } as const
    const [, cause, detail] = formatWorkState({ ...state, reasons: [{ ...reason, project: 'Lab' }] })
    expect(cause).toMatch(/^"Lab": A task failed.* gpu\/melted$/)
    expect(detail).toMatch(/: gpu\/melted: a\\u\{1b\}b$/)
  })

  it('GOV-9 askee why does not count a downloading task as running', () => {
    const task = { lease: 'a', campaign: 'b', requester: 'node', kind: 'ml-training', since: 0, consent: 'c' }
    const running = [1, null, null].map((ends) => ({ ...task, name: null, purpose: 'x', limitMs: 1, ends }))
    const headings = formatWorkState({ ...state, running }).filter((line) => line.endsWith(':'))
    expect(headings).toEqual(['1 task runs now:', '2 tasks are being downloaded or prepared:'])
  })

  it('CLI-1 askee pause accepts a duration only if it has a unit and is at most 31 days', () => {
    expect(['90s', '15min', '15 m', '1h', '1.5h', '2d'].map(parsePauseDuration)).toEqual([
      90_000, 900_000, 900_000, 3_600_000, 5_400_000, 172_800_000,
    ])
    for (const wrong of ['', '1', 'h', '-1h', '32d', '0s', '1 hour'])
      expect(() => parsePauseDuration(wrong)).toThrow(/15min, 1h or 2d/)
  })
})
