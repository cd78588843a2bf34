import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { LinkButton } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'
import { practiceMessages as text } from '../i18n/practice.ts'

/** The first screen's two ways to begin. */
export function FirstActions(): JSX.Element {
  const isRunning = useAgentQuery((agent) => agent.practice()).value?.ended === null
  return (
    <>
      <div class="acts">
        <LinkButton text={isRunning ? text.back : text.start} class="button" href="#practice/start" />
        <LinkButton text={messages.now.open} href="#join" />
      </div>
      <p class="quiet small first-note">{text.note}</p>
    </>
  )
}
