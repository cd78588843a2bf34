import type { CampaignSummaryView } from '@askee/client'
import { formatUndecidedReasons } from '@askee/jobs'
import { describe, expect, it } from 'vitest'
import { createProgressFormatter } from '../src/commands/jobs/waiting.ts'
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

describe('messages while waiting for a campaign', () => {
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
      outcomes: { tasks: 5, failed: 0 },
    }
    const campaigns = [
      campaign,
      { ...campaign, undecided: 1, outcomes: { tasks: 5, failed: 1 }, progress: { cpuTimeMs: 5_400_000 } },
    ]
    expect(createProgressFormatter()(campaigns as CampaignSummaryView[], 0)).toBe(
      '2 volunteers, 3 of 10 tasks decided, 1 failed, longest task at 1h30m of CPU time',
    )
  })

  it('CMP-18 count a task once after a later campaign has taken it over', () => {
    const base = { volunteers: { ...NOBODY, ready: 1 }, provisional: 0, refused: 0 }
    const campaigns = [
      { ...base, state: 'cancelled', tasks: 6, accepted: 1, undecided: 5, outcomes: { tasks: 1, failed: 0 } },
      { ...base, state: 'running', tasks: 5, accepted: 0, undecided: 0, outcomes: { tasks: 5, failed: 0 } },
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
