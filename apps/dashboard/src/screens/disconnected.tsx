import { errorCode, errorText } from '@askee/core'
import type { JSX } from 'preact'
import { Command, Headline } from '../parts/basics.tsx'
import { words } from '../words/index.ts'

/** Shown while the agent is unreachable. */
export function Disconnected({ since, error }: { since: number; error: unknown }): JSX.Element {
  return (
    <div class="screen">
      <Headline say={words.gone.say(since)} because={words.gone.because} />
      {errorCode(error) !== 'client/unreachable' && (
        <p class="error">
          <code>{errorText(error)}</code>
        </p>
      )}
      <HowToStart />
    </div>
  )
}

/** Shown after the user stopped the agent from this window. */
export function Stopped(): JSX.Element {
  return (
    <div class="screen">
      <Headline say={words.tray.stopped} because={words.tray.stoppedWhy} />
      <HowToStart />
    </div>
  )
}

function HowToStart(): JSX.Element {
  return (
    <>
      <p class="part">{words.gone.start}</p>
      <Command>askee agent</Command>
    </>
  )
}

/** Shown without a valid session. */
export function LoggedOut(): JSX.Element {
  return (
    <div class="screen">
      <Headline say={words.login.say} because={words.login.because} />
      <Command>askee ui</Command>
    </div>
  )
}
