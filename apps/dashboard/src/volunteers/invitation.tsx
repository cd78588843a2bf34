import type { ControlClient, OwnInvitationView } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import encodeQR from 'qr'
import { usePolledQuery } from '../agent/polling.ts'
import { ActionButton, ActionForm, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, ShellCommand, saveFile } from '../components/basics.tsx'
import { Button, TextField } from '../components/controls.tsx'
import { lookUp, messages } from '../i18n/index.ts'

/** The width of the blank margin around a QR code, counted in the code's squares ("modules" in ISO/IEC 18004). */
const QUIET = 4
/** Pixels per square of the QR code in the saved image: sharp in print, and scannable from two meters. */
const MODULE_PIXELS = 12

/** An invitation on the Invite screen, with everything that a researcher can do with it. */
export function OwnInvitation(props: { invitation: OwnInvitationView; onWithdrawn(): void }): JSX.Element {
  const { invitation, onWithdrawn } = props
  const { id, purpose, page, private: secret } = invitation
  const text = messages.invite
  const act = useActionRunner()
  const [typed, setTyped] = useState('')
  const [poster, setPoster] = usePoster(invitation)
  const withdraw = async (agent: ControlClient): Promise<void> => {
    if (confirm(text.confirmWithdraw(messages.quoted(purpose))))
      await agent.withdrawInvitation(id).then(onWithdrawn)
  }
  return (
    <div class="own-invitation">
      <Code invitation={invitation} url={poster?.url} />
      <div>
        <p>
          <b>{messages.quoted(purpose)}</b>
        </p>
        <Validity invitation={invitation} />
        {secret !== undefined && (
          <p>{text.secret({ machines: secret.machines, places: secret.maxMachines ?? 0 })}</p>
        )}
        {poster !== undefined && <p class="website">{poster.url}</p>}
        <div class="acts">
          {poster !== undefined && (
            <Button
              text={text.poster}
              onClick={() => saveFile('askee-poster.html', poster.posterHtml, 'text/html')}
            />
          )}
          <ActionButton text={text.withdraw} actions={act} act={withdraw} />
        </div>
        <ErrorAlert error={act.error} />
        {page === undefined && (
          <details>
            <summary>{text.forPhones}</summary>
            <div>
              <p>{text.pageNeeded}</p>
              <ShellCommand>{`askee invite page ${id.slice(0, 8)} --page DIR --url URL`}</ShellCommand>
              <ActionForm
                submit={text.makeCode}
                class="plain"
                act={(agent) => agent.invitationPoster(id, { url: typed.trim() }).then(setPoster)}
              >
                <TextField
                  id={`page-${id}`}
                  label={text.pageAddress}
                  maxLength={200}
                  value={typed}
                  onInput={setTyped}
                />
              </ActionForm>
            </div>
          </details>
        )}
      </div>
    </div>
  )
}

/** An invitation beside the progress of its job. */
export function InvitationCard({ invitation }: { invitation: OwnInvitationView }): JSX.Element {
  const [poster] = usePoster(invitation)
  return (
    <div class="invitation">
      <p>{messages.quoted(invitation.purpose)}</p>
      <Code invitation={invitation} url={poster?.url} />
      <Validity invitation={invitation} />
    </div>
  )
}

type Poster = Awaited<ReturnType<ControlClient['invitationPoster']>>

/** The poster of the page that this node serves, unless the setter has replaced it. */
function usePoster({ id, page }: OwnInvitationView): [Poster | undefined, (poster: Poster) => void] {
  const [chosen, setChosen] = useState<Poster>()
  const served = usePolledQuery(
    async (agent) => (page === undefined ? undefined : agent.invitationPoster(id, {})),
    `${id} ${page}`,
    () => false,
  )
  return [chosen ?? served.value, setChosen]
}

/** The QR code, with buttons to copy and save it. @param url the invitation's page, which a phone can open too */
function Code({ invitation, url }: { invitation: OwnInvitationView; url: string | undefined }): JSX.Element {
  const [isCopied, setCopied] = useState(false)
  const text = messages.invite
  const modules = encodeQR(url ?? invitation.code, 'raw', { border: QUIET })
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(url ?? invitation.link)
    setCopied(true)
  }
  return (
    <div class="invitation-code">
      <svg
        class="code"
        viewBox={`0 0 ${modules.length} ${modules.length}`}
        shape-rendering="crispEdges"
        role="img"
        aria-label={text.code}
      >
        <path d={pathOf(modules)} />
      </svg>
      <p class="links">
        <Button text={isCopied ? text.copied : text.copy} class="link small" onClick={() => void copy()} />{' '}
        <Button text={text.save} class="link small" onClick={() => savePicture(modules)} />
      </p>
    </div>
  )
}

function Validity({ invitation: { expires, reach, route } }: { invitation: OwnInvitationView }): JSX.Element {
  const text = messages.invite
  return (
    <p class="quiet small">
      {text.until(expires)} {lookUp(text.reach, reach) ?? (route === 'direct' && text.noRelay)}
    </p>
  )
}

function pathOf(modules: readonly (readonly boolean[])[]): string {
  return modules.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : ''))).join('')
}

function savePicture(modules: readonly (readonly boolean[])[]): void {
  const canvas = document.createElement('canvas')
  canvas.width = modules.length * MODULE_PIXELS
  canvas.height = canvas.width
  const context = canvas.getContext('2d')
  if (context === null) return
  context.fillStyle = '#fff'
  context.fillRect(0, 0, canvas.width, canvas.height)
  context.fillStyle = '#000'
  modules.forEach((row, y) => {
    row.forEach((isDark, x) => {
      if (isDark) context.fillRect(x * MODULE_PIXELS, y * MODULE_PIXELS, MODULE_PIXELS, MODULE_PIXELS)
    })
  })
  canvas.toBlob((picture) => {
    if (picture !== null) saveFile('askee-invitation.png', picture, 'image/png')
  })
}
