import type { DesignStepView } from '@askee/client'
import { expect, it } from 'vitest'
import { formatConclusion, formatStep } from '../src/simulate/design/report.ts'

const PASSED: DesignStepView = { name: 'consent', passed: true, observed: 'seen', facts: {}, seconds: 1 }
const UNCHECKED: DesignStepView = { ...PASSED, name: 'sandbox', unchecked: 'the launcher' }

it('SIM-4 gives no tick to a step that left something unchecked', () => {
  expect(formatStep(PASSED)).toMatch(/^✓ consent +seen$/)
  expect(formatStep(UNCHECKED)).toMatch(/^\? sandbox +NOT CHECKED: the launcher\n +seen$/)
})

it('SIM-4 counts only fully checked steps as passed', () => {
  const conclude = (...steps: DesignStepView[]): string =>
    formatConclusion({ steps, passed: true, wallSeconds: 2 })
  expect(conclude(PASSED, PASSED)).toContain('All 2 steps passed in 2 s. Every')
  expect(conclude(PASSED, UNCHECKED)).toContain('1 of 2 steps passed in 2 s. Not fully checked: sandbox.')
})
