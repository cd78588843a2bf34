import { type ControlClient, PRACTICE_STEPS, type PracticeView } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { getControlClient, useAgentQuery } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, Loading } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { useWindowEvent } from '../hooks.ts'
import { messages } from '../i18n/index.ts'
import { practiceMessages as text } from '../i18n/practice.ts'
import { PracticeStage } from '../practice/stage.tsx'
import { PracticeSteps } from '../practice/steps.tsx'
import { navigateTo } from '../routes.ts'

const INPUT_INTERVAL_MS = 500

/** The practice project. @param id `start` starts it; `own` explains that the user has opened their own invitation */
export function PracticeScreen({ id }: { id: string }): JSX.Element {
  const { value, error } = useAgentQuery((agent) => agent.practice())
  const actions = useActionRunner()
  const start = async (agent: ControlClient): Promise<void> => {
    await agent.startPractice({ name: text.name, purpose: text.purpose })
    // Reloading the page must not start another.
    if (location.hash === '#practice/start') location.replace('#practice')
  }
  useEffect(() => {
    if (id === 'start') void actions.run(start)
  }, [])
  if (value === undefined) return <Loading error={error} />
  const practice = id === '' ? value : null
  const isStarting = id === 'start' && actions.error === undefined
  const isRunning = practice?.ended === null
  return (
    <>
      <Headline
        {...(isStarting ? { say: text.starting, because: text.runningWhy } : describe(practice, id))}
      />
      <ErrorAlert error={actions.error} />
      {practice === null && !isStarting && (
        <div class="acts">
          <ActionButton
            class="button"
            text={text.start}
            actions={actions}
            act={id === 'start' ? start : async () => navigateTo('practice', 'start')}
          />
        </div>
      )}
      <div class="practice">
        <PracticeStage practice={practice} />
        <PracticeSteps practice={practice} actions={actions} />
      </div>
      {isRunning && practice.input === 'window' && <InputReporter />}
      {practice?.ended && (
        <div class="acts">
          <LinkButton class="button" text={messages.now.open} href="#join" />
          <LinkButton text={messages.now.watch} href="#simulation" />
          <LinkButton text={text.again} href="#practice/start" />
        </div>
      )}
      {isRunning && (
        <div class="acts">
          <ActionButton
            class="link quiet"
            text={text.stop}
            actions={actions}
            act={(agent) => agent.stopPractice().then(() => navigateTo('now'))}
          />
        </div>
      )}
    </>
  )
}

function describe(practice: PracticeView | null, id: string): { say: string; because: string } {
  if (id === 'own') return { say: text.own, because: text.ownWhy }
  if (practice === null) return { say: text.intro, because: text.note }
  if (practice.ended === null) return { say: text.running, because: text.runningWhy }
  const isComplete = practice.done.length === PRACTICE_STEPS.length
  return { say: isComplete ? text.complete : text.ended[practice.ended], because: text.gone }
}

/** Reports the input in this window, for an agent that cannot detect it. */
function InputReporter(): null {
  const next = useRef(0)
  const report = ({ timeStamp }: Event): void => {
    if (timeStamp < next.current) return
    next.current = timeStamp + INPUT_INTERVAL_MS
    // A lost connection has its own screen.
    getControlClient()
      .reportPracticeInput()
      .catch(() => undefined)
  }
  useWindowEvent('pointermove', report)
  useWindowEvent('pointerdown', report)
  useWindowEvent('keydown', report)
  return null
}
