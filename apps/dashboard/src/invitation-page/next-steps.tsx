import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Button, LinkButton } from '../components/controls.tsx'
import { type DesktopSystem, Downloads } from './downloads/downloads.tsx'
import { pageMessages as text } from './messages.ts'
import type { PageData } from './verify.ts'

/** Detects the visitor's system. Phones, tablets (even iPads, which report macOS) and Chromebooks count as `mobile`. */
function detectSystem({ userAgent, maxTouchPoints }: Navigator): DesktopSystem | 'mobile' {
  if (/Android|iPhone|iPad|Mobile|CrOS/.test(userAgent)) return 'mobile'
  if (userAgent.includes('Macintosh')) return maxTouchPoints > 1 ? 'mobile' : 'mac'
  return userAgent.includes('Windows') ? 'windows' : 'linux'
}

/** Shows visitors how to install Askee on their system and open the invitation. */
export function InstallationInstructions(props: {
  link: string
  installers: PageData['installers']
  /** Whether the page offers a tab above, with its main button. */
  isSecondary?: boolean
}): JSX.Element {
  const { link, installers, isSecondary = false } = props
  const system = detectSystem(navigator)
  if (system === 'mobile') return <OnPhone style={isSecondary ? 'plain' : 'button'} />
  const hasDownload = installers.some((installer) => installer.system === system && installer.hasApp)
  return (
    <div class="steps">
      <Downloads installers={installers} system={system} offersTab={isSecondary} />
      <section class="part">
        <h2>{text.have}</h2>
        <div class="acts">
          <LinkButton text={text.open} class={isSecondary || hasDownload ? 'plain' : 'button'} href={link} />
          <CopyButton value={link} />
        </div>
        <p class="quiet small">{text.paste}</p>
      </section>
    </div>
  )
}

function OnPhone({ style }: { style: string }): JSX.Element {
  const canShare = typeof navigator.share === 'function'
  const mail = `mailto:?subject=${encodeURIComponent(text.title)}&body=${encodeURIComponent(location.href)}`
  // The promise rejects when the user closes the share sheet.
  const share = (): void => void navigator.share({ title: text.title, url: location.href }).catch(() => {})
  return (
    <section class="part">
      <h2>{text.computer}</h2>
      <p>{text.mobile}</p>
      <div class="acts">
        {canShare ? (
          <Button text={text.share} class={style} onClick={share} />
        ) : (
          <LinkButton text={text.share} class={style} href={mail} />
        )}
        <CopyButton value={location.href} />
      </div>
    </section>
  )
}

/** A button that copies `value`. If the browser denies clipboard access, it shows the text instead. */
function CopyButton({ value }: { value: string }): JSX.Element {
  const [state, setState] = useState<'ready' | 'copied' | 'denied'>('ready')
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(value)
      setState('copied')
    } catch {
      setState('denied')
    }
  }
  if (state === 'denied') return <code>{value}</code>
  return (
    <button type="button" class="plain" aria-live="polite" onClick={() => void copy()}>
      {state === 'copied' ? text.copied : text.copy}
    </button>
  )
}
