import { type ControlClient, PRACTICE_STEPS, type PracticeStep, type PracticeView } from '@askee/client'
import type { JSX } from 'preact'
import { ActionButton, type ActionRunner } from '../components/actions.tsx'
import { Icon } from '../components/basics.tsx'
import { drawCode } from '../components/qr-code.tsx'
import { messages } from '../i18n/index.ts'
import { practiceMessages as text } from '../i18n/practice.ts'
import { desktop } from '../prompt/desktop.ts'
import { navigateTo } from '../routes.ts'

const SCAN_PIXELS = 400

/** The steps, each ticked once the agent reports it. The first open one shows what to do. */
export function PracticeSteps({
  practice,
  actions,
}: {
  practice: PracticeView | null
  actions: ActionRunner
}): JSX.Element {
  const done = practice?.done ?? []
  const current = practice?.ended === null ? PRACTICE_STEPS.find((step) => !done.includes(step)) : undefined
  return (
    <ol class="practice-steps" aria-live="polite">
      {PRACTICE_STEPS.map((step, index) => (
        <li
          key={step}
          data-step={step}
          data-done={done.includes(step)}
          aria-current={step === current ? 'step' : undefined}
        >
          <span aria-hidden="true">{done.includes(step) ? <Icon name="confirmed" /> : index + 1}</span>
          <div>
            <h2>
              {text.steps[step]}
              {done.includes(step) && <span class="unseen">: {text.done}</span>}
            </h2>
            {practice !== null && step === current && (
              <Instruction step={step} practice={practice} actions={actions} />
            )}
          </div>
        </li>
      ))}
    </ol>
  )
}

function Instruction({
  step,
  practice,
  actions,
}: {
  step: PracticeStep
  practice: PracticeView
  actions: ActionRunner
}): JSX.Element {
  const hint = <p class="quiet">{text.hints[step]}</p>
  if (step === 'watch' || step === 'freeze') {
    return (
      <>
        {hint}
        {step === 'freeze' && practice.input === 'window' && <p class="quiet">{text.inWindow}</p>}
        {practice.work === 'paused' && (
          <ActionButton
            class="button"
            text={messages.now.resume}
            actions={actions}
            act={(agent) => agent.resumeWork()}
          />
        )}
      </>
    )
  }
  const act = async (agent: ControlClient): Promise<unknown> => {
    if (step === 'revoke') return agent.revoke(practice.consent, 'ended in the window')
    const id = step === 'scan' ? (await agent.join(await scanOwnCode(practice.code))).id : practice.consent
    return desktop ? desktop.openWindow(`prompt/${id}`) : navigateTo('prompt', id)
  }
  const trayItem =
    desktop && { scan: messages.tray.scanScreen, agree: undefined, revoke: messages.tray.end }[step]
  return (
    <>
      {hint}
      {trayItem && <p>{text.atTray(messages.quoted(trayItem))}</p>}
      <ActionButton
        class={trayItem ? 'link' : 'button'}
        text={trayItem ? text.instead : text.actions[step]}
        actions={actions}
        act={act}
      />
    </>
  )
}

/** Reads the code from its image, because a page cannot take a screenshot. */
async function scanOwnCode(code: string): Promise<string> {
  const { decodeQrFrame } = await import('../invitation/qr-decoder.ts')
  const image = drawCode(code, SCAN_PIXELS)
  return decodeQrFrame(image, image.width, image.height, { timeLimit: 5000 }) ?? ''
}
