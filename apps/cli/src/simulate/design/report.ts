import { CORE_STEP_COUNT, DESIGN_STEPS, type DesignStepView } from '@askee/client'
import type { DesignReport } from './scenario.ts'

const NAME_WIDTH = 10
const COLUMNS = Math.max(40, Math.min(120, process.stdout.columns || 120))
/** Matches as many words as fit beside a step's mark and name. */
const LINE = new RegExp(String.raw`\S.{0,${COLUMNS - NAME_WIDTH - 4}}(?=\s|$)|\S+`, 'g')

export const DESIGN_INTRODUCTION = `Two projects and seven volunteers: real agents with default options and rules.
They stay on this computer (127.0.0.1, no mDNS), and run one task at a time.
Input, load and clocks are scripted. Each step names what the owners do.
`

export function formatStep({ name, passed, unchecked, observed }: DesignStepView): string {
  const mark = !passed ? '✗' : unchecked === undefined ? '✓' : '?'
  const text = unchecked === undefined ? observed : `NOT CHECKED: ${unchecked}\n${observed}`
  const heading = `${mark} ${name.padEnd(NAME_WIDTH)} `
  const section = name === DESIGN_STEPS[CORE_STEP_COUNT] ? '\nMore:\n' : ''
  return section + heading + (text.match(LINE) ?? []).join(`\n${' '.repeat(heading.length)}`)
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
