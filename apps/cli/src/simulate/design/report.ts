import { DESIGN_STEPS, type DesignStepView } from '@askee/client'
import type { DesignReport } from './scenario.ts'

const NAME_WIDTH = 10
/** Matches as many words as fit beside a step's name in 120 columns. */
const LINE = /\S.{0,106}(?=\s|$)|\S+/g

export const DESIGN_INTRODUCTION = `Two projects and seven volunteers: real agents with default rules, on this computer.
Their users' input, their load and their clocks are scripted.
`

export function formatStep({ name, passed, unchecked, observed }: DesignStepView): string {
  const mark = !passed ? '✗' : unchecked === undefined ? '✓' : '?'
  const text = unchecked === undefined ? observed : `NOT CHECKED: ${unchecked}\n${observed}`
  const heading = `${mark} ${name.padEnd(NAME_WIDTH)} `
  return heading + (text.match(LINE) ?? []).join(`\n${' '.repeat(heading.length)}`)
}

export function formatConclusion({
  steps,
  passed,
  wallSeconds,
}: Pick<DesignReport, 'steps' | 'passed' | 'wallSeconds'>): string {
  if (passed) {
    const open = steps.filter(({ unchecked }) => unchecked !== undefined).map(({ name }) => name)
    const count = open.length === 0 ? 'All' : `${steps.length - open.length} of`
    const note = open.length === 0 ? '' : ` Not fully checked: ${open.join(', ')}.`
    return `\n${count} ${steps.length} steps passed in ${Math.round(wallSeconds)} s.${note} Every accepted result is right.`
  }
  const skipped = DESIGN_STEPS.slice(steps.length)
  return `\nFAILED at the step marked ✗.${skipped.length === 0 ? '' : ` Not run: ${skipped.join(', ')}.`}`
}
