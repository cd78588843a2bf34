import { CORE_STEP_COUNT, DESIGN_STEPS, type DesignStepView } from '@askee/client'
import type { JSX } from 'preact'
import { Section } from '../components/basics.tsx'
import { meshMessages } from '../i18n/mesh.ts'

/** The design scenario's steps, with the optional ones folded away. */
export function StepList(props: {
  current?: number
  render: (step: DesignStepView['name'], index: number) => JSX.Element
}): JSX.Element {
  const items = DESIGN_STEPS.map((step, at) => (
    <li key={step} data-step={step} aria-current={at === props.current ? 'step' : undefined}>
      {props.render(step, at)}
    </li>
  ))
  return (
    <Section title={meshMessages.checks} note={meshMessages.real}>
      <ol class="rows findings">{items.slice(0, CORE_STEP_COUNT)}</ol>
      <details class="more-steps">
        <summary>{meshMessages.more}</summary>
        <ol class="rows findings">{items.slice(CORE_STEP_COUNT)}</ol>
      </details>
    </Section>
  )
}
