import { AskeeError, errorCode } from '@askee/core'
import { listPairingCodes } from '@askee/core/text'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { getControlClient } from '../agent/connection.ts'
import { explainError, Headline, Icon, messageOf } from '../components/basics.tsx'
import { Button, LinkButton, PictureButton } from '../components/controls.tsx'
import { QrScanner } from '../components/qr-scanner.tsx'
import { useWindowEvent } from '../hooks.ts'
import { messages } from '../i18n/index.ts'
import { invitingMessages } from '../i18n/inviting.ts'
import { pairingMessages } from '../i18n/pairing.ts'
import { practiceMessages } from '../i18n/practice.ts'
import { invitationWarnings } from '../invitation/copy-warnings.tsx'
import { InboxSwitch } from '../invitation/inbox.tsx'
import { verifyAndParseManifest } from '../invitation/manifest.ts'
import {
  appendInvitationFragment,
  extractDomainIfUrl,
  truncateAroundLink,
} from '../invitation/pasted-text.ts'
import { readCodeFile } from '../invitation/read-code.ts'
import { desktop } from '../prompt/desktop.ts'
import { explainForbiddenScreen } from '../prompt/scan.tsx'
import { navigateTo } from '../routes.ts'

type ScanState = 'nothing' | 'over' | 'camera' | 'reading'

/** The screen for opening an invitation. @param id an invitation link that the browser or the desktop app passed in */
export function JoinScreen({ id }: { id: string }): JSX.Element {
  const [doing, setDoing] = useState<ScanState>('nothing')
  const [fault, setFault] = useState<readonly [what: string, next: string]>()
  const [link, setLink] = useState(id)

  const read = (text: () => Promise<string>, open = openInvitation): void => {
    setDoing('reading')
    setFault(undefined)
    text()
      .then(async (given) =>
        listPairingCodes(given).length > 0
          ? navigateTo('pair', truncateAroundLink(given))
          : navigateTo('consent', await open(given)),
      )
      .catch((error: unknown) => {
        if (errorCode(error) === 'invitation/own') return location.replace('#practice/own')
        const isOwnNetwork = error instanceof AskeeError && error.details.reason === 'own-network'
        setFault(
          isOwnNetwork
            ? invitingMessages.ownNetwork
            : (explainError(error) ?? [messages.failed, messageOf(error)]),
        )
        setDoing('nothing')
      })
  }
  const readFiles = (files: FileList | undefined): void => {
    const file = files?.[0]
    if (file !== undefined) read(() => readCodeFile(file))
  }
  useEffect(() => {
    if (id !== '') read(async () => id)
  }, [])
  useWindowEvent('paste', (event: ClipboardEvent) => readFiles(event.clipboardData?.files))

  return (
    <>
      <Headline say={messages.join.say} because={messages.join.because} />
      <section
        aria-label={messages.join.drop}
        class={`drop${doing === 'over' ? ' over' : ''}${fault === undefined ? '' : ' bad'}`}
        onDragOver={(event) => {
          event.preventDefault()
          setFault(undefined)
          setDoing('over')
        }}
        onDragLeave={() => setDoing('nothing')}
        onDrop={(event) => {
          event.preventDefault()
          setDoing('nothing')
          const text = event.dataTransfer?.getData('text/plain') ?? ''
          if (text === '') readFiles(event.dataTransfer?.files)
          else read(async () => text)
        }}
      >
        {fault !== undefined && <Icon name="problem" size={22} />}
        {doing === 'camera' && (
          <QrScanner
            onText={(text) => read(async () => text)}
            onFault={(code) => {
              setFault(messages.join.faults[code])
              setDoing('nothing')
            }}
          />
        )}
        <p role="status">
          {fault === undefined ? messages.join[STATUS_MESSAGES[doing]] : <Fault fault={fault} />}
        </p>
        <div class="acts">
          <Button
            text={doing === 'camera' ? messages.join.stopCamera : messages.join.camera}
            class="button"
            onClick={() => setDoing(doing === 'camera' ? 'nothing' : 'camera')}
          />
          {desktop !== undefined && (
            <Button text={messages.tray.scanScreen} onClick={() => read(scanScreen)} />
          )}
          <PictureButton text={messages.join.choose} onFile={(file) => read(() => readCodeFile(file))} />
        </div>
      </section>
      <form
        class="part"
        onSubmit={(event) => {
          event.preventDefault()
          if (link.trim() !== '') read(async () => link, openTyped)
        }}
      >
        <label for="link">
          <b>{messages.join.paste}</b>
        </label>
        <div class="paste">
          {/* An input element would drop the line breaks of a folded or quoted link. */}
          <textarea
            rows={Math.min(6, link.split('\n').length)}
            onKeyDown={(event) => {
              if (event.key !== 'Enter' || event.isComposing) return
              event.preventDefault()
              event.currentTarget.form?.requestSubmit()
            }}
            id="link"
            autocomplete="off"
            spellcheck={false}
            placeholder="askee://join/"
            value={link}
            onInput={(event) => setLink(event.currentTarget.value)}
          />
          <button type="submit" class="plain">
            {messages.join.open}
          </button>
        </div>
      </form>
      <div class="acts">
        <LinkButton text={pairingMessages.title} href="#pair" />
        <LinkButton text={practiceMessages.start} href="#practice/start" />
      </div>
      <InboxSwitch />
    </>
  )
}

/** Opens an invitation, which grants no consent, and verifies its signature. Returns the ID of the consent. */
async function openInvitation(text: string): Promise<string> {
  const { id, manifest, warnings } = await getControlClient().join(truncateAroundLink(text))
  verifyAndParseManifest(manifest)
  invitationWarnings.set(id, warnings)
  return id
}

/**
 * Opens an invitation from text that the user typed. A web address without a path is first tried as a domain that lists
 * invitations. Otherwise, or if that fails, an https address is fetched as an invitation page.
 */
async function openTyped(text: string): Promise<string> {
  const [domain, page] = [extractDomainIfUrl(text), appendInvitationFragment(text)]
  if (domain === text) return openInvitation(page)
  return openInvitation(domain).catch((error: unknown) =>
    page === text ? Promise.reject(error) : openInvitation(page).catch(() => Promise.reject(error)),
  )
}

async function scanScreen(): Promise<string> {
  const link = await desktop?.scanScreen()
  if (link === false) throw new Error(explainForbiddenScreen())
  if (!link) throw new AskeeError('picture/no-code-on-screen', 'no code was found')
  return link
}

const STATUS_MESSAGES = { nothing: 'drop', over: 'over', camera: 'hold', reading: 'reading' } as const

function Fault({ fault: [what, next] }: { fault: readonly [string, string] }): JSX.Element {
  return (
    <>
      <b>{what}</b> {next}
    </>
  )
}
