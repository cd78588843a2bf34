import type { CampaignSummaryView } from '@askee/client'
import { formatUndecidedReasons } from '@askee/jobs'
import { describe, expect, it } from 'vitest'
import { createProgressFormatter, describeMissingVolunteers } from '../src/commands/jobs/waiting.ts'
import { formatCount } from '../src/terminal/count.ts'

const NOBODY = {
  ready: 0,
  engines: {},
  gone: 0,
  accused: 0,
  ending: 0,
  cramped: 0,
  disreputable: 0,
  unattested: 0,
}
const any = { f: 1, engines: 'any', assurance: 'strict', purpose: 'folding' } as const
const diverse = { ...any, engines: 'diverse' } as const

describe('messages while waiting for a campaign', () => {
  it('CLI-1 stop asking for more volunteers once there are enough to decide a task', () => {
    expect(describeMissingVolunteers(any, { ...NOBODY, ready: 3, engines: { v8: 3 } })).toBeNull()
    expect(
      describeMissingVolunteers({ ...any, f: 0 }, { ...NOBODY, ready: 1, engines: { v8: 1 } }),
    ).toBeNull()
    expect(describeMissingVolunteers({ ...any, assurance: 'adaptive' }, { ...NOBODY, ready: 2 })).toBeNull()
    expect(describeMissingVolunteers({ ...any, assurance: 'checked' }, { ...NOBODY, ready: 1 })).toBeNull()
    expect(describeMissingVolunteers(any, { ...NOBODY, ready: 2 })).toMatch(/run with fewer replicas\.$/)
    expect(
      describeMissingVolunteers(diverse, { ...NOBODY, ready: 3, engines: { v8: 2, wasmtime: 1 } }),
    ).toBeNull()
  })

  it.each([
    ['anyone', /invite create --purpose folding$/],
    ['invited', /invite create --private --purpose folding$/],
    ['approved', /askee volunteers approve NODE$/],
    ['fleet', /your fleet.*askee volunteers approve NODE$/],
  ] as const)('CLI-1 suggest how to get volunteers that the mode %s admits', (mode, advice) => {
    expect(describeMissingVolunteers(any, NOBODY, mode)).toMatch(advice)
  })

  it.each([
    [
      any,
      NOBODY,
      /^0 volunteers so far; it needs 3 \(2 equal results decide\)\. .*offline, paused or in use.*purpose "folding".*askee why/,
    ],
    [
      any,
      { ...NOBODY, ready: 1, engines: { v8: 1 }, gone: 2 },
      /^1 volunteer so far \(v8 1\), 2 gone; it needs 3 /,
    ],
    [{ ...diverse, f: 0 }, NOBODY, /^0 volunteers so far; it needs 2 with two different engines\. /],
    [
      { ...diverse, f: 0 },
      { ...NOBODY, ready: 1, engines: { wasmtime: 1 } },
      /^1 volunteer so far \(wasmtime 1\); it needs 2, one of them with an engine other than wasmtime\. /,
    ],
    [
      diverse,
      { ...NOBODY, ready: 5, engines: { v8: 5 } },
      /^5 volunteers so far \(v8 5\); it needs 6 \(2 equal results decide\), one of them with an engine other than v8\. /,
    ],
    [any, { ...NOBODY, cramped: 2 }, /^0 volunteers so far, 2 whose consent allows too little disk for it; /],
    [
      any,
      { ...NOBODY, unattested: 2, disreputable: 1 },
      /^0 volunteers so far, 1 below --min-reputation, 2 that --attested leaves out .*; it needs 3 .*\. Tasks wait/,
    ],
    [any, { ...NOBODY, ending: 1 }, /1 whose consent ends within a minute/],
    [
      any,
      { ...NOBODY, gone: 1, paused: 1 },
      /^0 volunteers so far, 1 paused by [^,]*; .*consent covers the work/,
    ],
  ])('CLI-1 count available and missing volunteers (%#)', (campaign, volunteers, text) => {
    expect(describeMissingVolunteers(campaign, volunteers)).toMatch(text)
  })

  it('CLI-1 list each reason for undecided tasks once, with the affected tasks', () => {
    const because = (reason: string | null) => (index: number) => ({ index, reason })
    const tasks = [
      ...Array.from({ length: 10 }, (_, i) => because('nobody agreed')(i)),
      because('late')(10),
      because(null)(11),
    ]
    expect(formatUndecidedReasons(tasks)).toEqual([
      '\n10 tasks undecided (0, 1, 2, 3, 4, 5, 6, 7 …): nobody agreed',
      '\n1 task undecided (10): late',
    ])
  })

  it('CMP-4 suggest an option that may help when volunteers could not run a task', () => {
    const failure = {
      cause: 'time',
      code: 'fault/wall-time',
      message: 'too slow',
      cpuTimeMs: 90_000,
      volunteers: 1,
    } as const
    const tasks = [{ index: 0, reason: 'too slow', failure }]
    expect(formatUndecidedReasons(tasks)[0]).toMatch(
      /too slow\. It had 1m30s of CPU time; to allow more: --time 3m\.$/,
    )
    const atMost = { limits: { wallTime: 3_600_000 }, invited: { memoryBytes: 1, timeMs: 3_600_000 } }
    expect(formatUndecidedReasons(tasks, atMost)[0]).toMatch(
      /all that your invitation asks for.*--task-hours 2/,
    )
  })

  it('CMP-4 show the progress of several campaigns and of the longest task', () => {
    const campaign = {
      volunteers: { ...NOBODY, ready: 2 },
      tasks: 5,
      accepted: 1,
      undecided: 0,
      provisional: 0,
      refused: 0,
    }
    const campaigns = [campaign, { ...campaign, undecided: 1, failed: 1, progress: { cpuTimeMs: 5_400_000 } }]
    expect(createProgressFormatter()(campaigns as CampaignSummaryView[], 0)).toBe(
      '2 volunteers, 3 of 10 tasks decided, 1 failed, longest task at 1h30m of CPU time',
    )
  })

  it('CMP-18 count a task once after a later campaign has taken it over', () => {
    const base = { volunteers: { ...NOBODY, ready: 1 }, provisional: 0, refused: 0 }
    const campaigns = [
      { ...base, state: 'cancelled', tasks: 6, accepted: 1, undecided: 5, outcomes: { tasks: 1, failed: 0 } },
      { ...base, state: 'running', tasks: 5, accepted: 0, undecided: 0 },
    ]
    expect(createProgressFormatter()(campaigns as CampaignSummaryView[], 0)).toBe(
      '1 volunteer, 1 of 6 tasks decided',
    )
  })

  it('CLI-1 use the singular or plural to match each count', () => {
    expect([0, 1, 2].map((n) => formatCount(n, 'node'))).toEqual(['0 nodes', '1 node', '2 nodes'])
    expect(formatCount(2, 'reply', 'replies')).toBe('2 replies')
  })
})
