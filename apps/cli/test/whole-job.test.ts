import { mergeJobConfidence } from '@askee/jobs'
import { describe, expect, it } from 'vitest'
import type { EndedPart } from '../src/commands/jobs/job-results.ts'
import { isContinuedPythonJob, mergeParts } from '../src/commands/jobs/whole-job.ts'

/** @param names null for a replaced task */
function createPart(names: readonly (string | null)[], isRefereed: boolean): EndedPart {
  const count = names.length
  const checks = { results: count, audited: count, refereed: count, refereeBudget: count }
  const confidence = { ...checks, lies: 0, recomputed: 0, corrected: [], wrongAtMost: 0, summary: '' }
  const tasks = names.map((_, index) => ({ index, result: {} }))
  return {
    campaign: {},
    isNamed: true,
    names: new Map(names.flatMap((name, index) => (name === null ? [] : [[index, name]]))),
    view: { tasks, accused: [], credit: { node: '2' }, ...(isRefereed && { confidence }) },
  } as unknown as EndedPart
}

describe('the parts of a job', () => {
  it('CMP-24 have one confidence, for the results in use', () => {
    const parts = [createPart(['0', null], true), createPart(['1'], true)]
    expect(mergeJobConfidence(parts)?.summary).toMatch(/^2 of 2 results audited.*no wrong result can remain/)
  })

  it('CMP-24 give no bound if one of them has none', () => {
    const parts = [createPart(['0'], true), createPart(['1', '2'], false)]
    expect(mergeJobConfidence(parts)?.summary).toMatch(/^1 of 3 results audited.*too few were audited/)
  })

  it("CMP-24 of a Python script are numbered in the items' order", () => {
    const parts = [createPart(['x2,10', null], true), createPart(['0-1,x1', '9'], true)]
    expect(isContinuedPythonJob(parts)).toBe(true)
    expect(isContinuedPythonJob([createPart(['a.txt'], true), createPart(['1'], true)])).toBe(false)
    const { view, indexes } = mergeParts('job', parts)
    expect(Object.fromEntries(indexes)).toEqual({ '0-1,x1': 0, '9': 1, 'x2,10': 2 })
    expect(view).toMatchObject({ id: 'job', credit: { node: '4' } })
  })
})
