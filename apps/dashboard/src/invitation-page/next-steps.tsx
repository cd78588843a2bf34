import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Button, LinkButton } from '../components/controls.tsx'
import { invitationPageMessages as text } from './messages.ts'

const SYSTEM_NAMES = { windows: 'Windows', mac: 'macOS', linux: 'Linux', node: 'Node.js' }

export interface PageData {
  readonly link: string
  /** The addresses that a tab dials. Empty if the page does not offer to help in a tab. */
  readonly tabPeers: readonly string[]
  /** A `system` of `node` means the npm package, which runs on every system. */
  readonly installers: readonly { system: keyof typeof SYSTEM_NAMES; name: string; href: string }[]
}

/** Detects the visitor's system. Phones, tablets (even iPads, which report macOS) and Chromebooks count as `mobile`. */
function detectSystem({ userAgent, maxTouchPoints }: Navigator): 'windows' | 'mac' | 'linux' | 'mobile' {
  if (/Android|iPhone|iPad|Mobile|CrOS/.test(userAgent)) return 'mobile'
  if (userAgent.includes('Macintosh')) return maxTouchPoints > 1 ? 'mobile' : 'mac'
  return userAgent.includes('Windows') ? 'windows' : 'linux'
}

/** Shows visitors how to install Askee on their system and open the invitation. */
export function InstallationInstructions({ link, installers }: PageData): JSX.Element {
  const system = detectSystem(navigator)
  if (system === 'mobile') return <OnPhone />
  const native = installers.filter((installer) => installer.system === system)
  const offered = native.length > 0 ? native : installers.filter((installer) => installer.system === 'node')
  const others = installers.filter((installer) => !offered.includes(installer))
  return (
    <div class="steps">
      <section class="part">
        <h2>{text.have}</h2>
        <div class="acts">
          <LinkButton text={text.open} class="button" href={link} />
          <CopyButton value={link} />
        </div>
        <p class="quiet small">{text.paste}</p>
      </section>
      <section class="part">
        <h2>{text.get}</h2>
        {offered.map(({ name, href }) => (
          <p class="acts" key={href}>
            <a class="plain" href={href} download>
              {text.download(SYSTEM_NAMES[system])}
            </a>
            <code>{name}</code>
          </p>
        ))}
        {offered.length === 0 && <p>{text.missing(SYSTEM_NAMES[system])}</p>}
        {native.length > 0 && <p class="quiet small">{text.afterwards}</p>}
        {offered[0]?.system === 'node' && (
          <p class="quiet small">
            {text.npm} <code>npm install -g ./{offered[0].name}</code>
          </p>
        )}
        {installers.length > 0 && <p class="quiet small">{text.unsigned}</p>}
        {others.length > 0 && (
          <details>
            <summary>{text.others}</summary>
            {others.map(({ system, name, href }) => (
              <p key={href}>
                {SYSTEM_NAMES[system]}: <a href={href}>{name}</a>
              </p>
            ))}
          </details>
        )}
      </section>
    </div>
  )
}

function OnPhone(): JSX.Element {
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
          <Button text={text.share} class="button" onClick={share} />
        ) : (
          <LinkButton text={text.share} class="button" href={mail} />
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
