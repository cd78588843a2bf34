import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Button, LinkButton } from '../components/controls.tsx'
import { pageMessages as text } from './messages.ts'
import type { PageData } from './verify.ts'

const SYSTEM_NAMES = { windows: 'Windows', mac: 'macOS', linux: 'Linux', node: 'Node.js' }

/** Detects the visitor's system. Phones, tablets (even iPads, which report macOS) and Chromebooks count as `mobile`. */
function detectSystem({ userAgent, maxTouchPoints }: Navigator): 'windows' | 'mac' | 'linux' | 'mobile' {
  if (/Android|iPhone|iPad|Mobile|CrOS/.test(userAgent)) return 'mobile'
  if (userAgent.includes('Macintosh')) return maxTouchPoints > 1 ? 'mobile' : 'mac'
  return userAgent.includes('Windows') ? 'windows' : 'linux'
}

/** Shows visitors how to install Askee on their system and open the invitation. */
export function InstallationInstructions(props: {
  link: string
  installers: PageData['installers']
  /** Whether the page has another main button. */
  isSecondary?: boolean
}): JSX.Element {
  const { link, installers } = props
  const style = props.isSecondary ? 'plain' : 'button'
  const system = detectSystem(navigator)
  if (system === 'mobile') return <OnPhone style={style} />
  const native = installers.filter((installer) => installer.system === system)
  const offered = native.length > 0 ? native : installers.filter((installer) => installer.system === 'node')
  const others = installers.filter((installer) => !offered.includes(installer))
  // The desktop app's Debian package depends on that of the command line.
  const packages = offered.filter(({ name }) => name.endsWith('.deb'))
  const isPair = packages.length === 2 && packages.filter(({ name }) => name.includes('desktop')).length === 1
  return (
    <div class="steps">
      <section class="part">
        <h2>{text.have}</h2>
        <div class="acts">
          <LinkButton text={text.open} class={style} href={link} />
          <CopyButton value={link} />
        </div>
        <p class="quiet small">{text.paste}</p>
      </section>
      <section class="part">
        <h2>{text.get}</h2>
        {offered.map(({ name, href }) => (
          <p class="acts" key={href}>
            <a class="plain" href={href} download>
              {offered.length > 1 ? text.downloadPackage(name) : text.download(SYSTEM_NAMES[system])}
            </a>
          </p>
        ))}
        {isPair && (
          <p class="small">
            {text.bothPackages}{' '}
            <code>sudo apt install {packages.map(({ name }) => `./${name}`).join(' ')}</code>
          </p>
        )}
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
