import { errorCode, errorText } from '@askee/core'
import type { JSX } from 'preact'
import { Headline, RawError, ShellCommand } from '../components/basics.tsx'
import { messages } from '../i18n/index.ts'

/** Shown while the agent is unreachable. */
export function DisconnectedScreen({ since, error }: { since: number; error: unknown }): JSX.Element {
  return (
    <div class="screen">
      <Headline say={messages.gone.say(since)} because={messages.gone.because} />
      {errorCode(error) !== 'client/unreachable' && <RawError text={errorText(error)} />}
      <HowToStart />
    </div>
  )
}

/** Shown after the user stopped the agent from this window. */
export function StoppedScreen(): JSX.Element {
  return (
    <div class="screen">
      <Headline say={messages.tray.stopped} because={messages.tray.stoppedWhy} />
      <HowToStart />
    </div>
  )
}

function HowToStart(): JSX.Element {
  return (
    <>
      <p class="part">{messages.gone.start}</p>
      <ShellCommand>askee start</ShellCommand>
    </>
  )
}

/** Shown when this window is not logged in to the agent. */
export function LoggedOutScreen(): JSX.Element {
  return (
    <div class="screen">
      <Headline say={messages.login.say} because={messages.login.because} />
      <ShellCommand>askee ui</ShellCommand>
    </div>
  )
}
