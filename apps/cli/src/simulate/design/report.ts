import { DESIGN_STEPS, type DesignStepView } from '@askee/client'
import type { DesignReport } from './scenario.ts'

const NAME_WIDTH = 10
/** Matches as many words as fit beside a step's name in 120 columns. */
const LINE = /\S.{0,106}(?=\s|$)|\S+/g

export const DESIGN_INTRODUCTION = `Two projects and seven volunteers: real agents with default rules, on this computer.
Their users' input, their load and their clocks are scripted.
`

export function formatStep({ name, passed, observed }: DesignStepView): string {
  const heading = `${passed ? '✓' : '✗'} ${name.padEnd(NAME_WIDTH)} `
  return heading + (observed.match(LINE) ?? []).join(`\n${' '.repeat(heading.length)}`)
}

export function formatConclusion({ steps, passed, wallSeconds }: DesignReport): string {
  if (passed)
    return `\nAll ${steps.length} steps passed in ${Math.round(wallSeconds)} s. Every accepted result is right.`
  const skipped = DESIGN_STEPS.slice(steps.length)
  return `\nFAILED at the step marked ✗.${skipped.length === 0 ? '' : ` Not run: ${skipped.join(', ')}.`}`
}
