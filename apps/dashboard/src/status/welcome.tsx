import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { Section } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'
import { pairingMessages } from '../i18n/pairing.ts'
import { practiceMessages as text } from '../i18n/practice.ts'
import { HardwareShare } from './hardware.tsx'

/** A newcomer's first step, what the computer would give, and the other ways to begin. */
export function Welcome({ isInvited }: { isInvited: boolean }): JSX.Element {
  const isRunning = useAgentQuery((agent) => agent.practice()).value?.ended === null
  if (isInvited && !isRunning) return <HardwareShare />
  return (
    <>
      <div class="acts">
        <LinkButton text={isRunning ? text.back : text.start} class="button" href="#practice/start" />
        <LinkButton text={messages.now.open} href="#join" />
      </div>
      <p class="quiet small">{text.note}</p>
      <HardwareShare />
      <Section title={messages.now.uninvited}>
        <p class="offers">
          <a href="#simulation">{messages.now.watch}</a>
          <a href="#pair">{pairingMessages.title}</a>
          <a href="#campaigns">{messages.now.ask}</a>
        </p>
      </Section>
    </>
  )
}
