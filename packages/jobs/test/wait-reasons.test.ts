import type { JobWaitsView } from '@askee/client'
import { expect, it } from 'vitest'
import { describeWaits } from '../src/campaign/wait-reasons.ts'

it('BEH-7 names an alarm and a wrong clock as possible causes if a connected machine offers no work', () => {
  const waits: JobWaitsView = {
    tasks: [],
    machines: [{ reason: 'no-offer', count: 2, rules: [], examples: [] }],
  }
  expect(describeWaits('job', waits).join('')).toMatch(/wrong clock.*alarm about your project/)
})
