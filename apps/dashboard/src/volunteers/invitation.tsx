import { type ControlClient, hasFreePlace, type OwnInvitationView, type OwnProjectView } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { usePolledQuery } from '../agent/polling.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, saveFile } from '../components/basics.tsx'
import { Button } from '../components/controls.tsx'
import { drawCode, QrCode } from '../components/qr-code.tsx'
import { count, megabytes, messages } from '../i18n/index.ts'
import { invitingMessages } from '../i18n/inviting.ts'
import { OwnWebsite, PagePreview } from './web-page.tsx'

/** The width of the saved image: sharp in print, and scannable from two meters. */
const SAVED_PIXELS = 800

interface OwnInvitationProps {
  readonly invitation: OwnInvitationView
  readonly profile: OwnProjectView['profile'] | undefined
  /** Whether the volunteers are in other networks. A code that cannot reach them is then not offered. */
  readonly isForElsewhere: boolean
  onWithdrawn(): void
}

/** An invitation on the Invite screen, with everything that a researcher can do with it. */
export function OwnInvitation(props: OwnInvitationProps): JSX.Element {
  const { invitation, profile, isForElsewhere, onWithdrawn } = props
  const { id, purpose, page, reach, limits, private: secret } = invitation
  const text = messages.invite
  const act = useActionRunner()
  const [poster, setPoster] = usePoster(invitation)
  const withdraw = async (agent: ControlClient): Promise<void> => {
    if (confirm(text.confirmWithdraw(messages.quoted(purpose))))
      await agent.withdrawInvitation(id).then(onWithdrawn)
  }
  const withdrawal = <ActionButton text={text.withdraw} class="link" actions={act} act={withdraw} />
  if (!hasFreePlace(invitation) || (isForElsewhere && reach !== 'internet')) {
    const quoted = messages.quoted(purpose)
    return (
      <div class="unusable-invitation">
        <p>
          {hasFreePlace(invitation) ? `${quoted}: ${text.reach[reach]}` : invitingMessages.usedUp(quoted)}{' '}
          {withdrawal}
        </p>
        <ErrorAlert error={act.error} />
      </div>
    )
  }
  return (
    <div class="own-invitation">
      <Code invitation={invitation} url={poster?.url} />
      <div>
        <p>
          <b>{messages.quoted(purpose)}</b>
        </p>
        <Validity invitation={invitation} />

        <p class="quiet small">
          {messages.prompt.terms.limits({
            memory: megabytes(limits.ramMbMax),
            disk: count(limits.storageGbMax),
            network: count(limits.bandwidthMbpsMax),
          })}
        </p>
        {secret !== undefined && (
          <p>{text.secret({ machines: secret.machines, places: secret.maxMachines ?? 0 })}</p>
        )}
        <div class="acts">
          {poster !== undefined && (
            <Button
              text={text.poster}
              onClick={() => saveFile('askee-poster.html', poster.posterHtml, 'text/html')}
            />
          )}
          {withdrawal}
        </div>
        <ErrorAlert error={act.error} />
        {page === undefined && (
          <OwnWebsite
            invitation={invitation}
            url={poster && pageOf(poster.url)}
            onAddress={(agent, url) => agent.invitationPoster(id, { url }).then(setPoster)}
          />
        )}
        {poster !== undefined && <PagePreview invitation={invitation} profile={profile} />}
      </div>
    </div>
  )
}

/** An invitation on the screen of its job. */
export function InvitationCard({ invitation }: { invitation: OwnInvitationView }): JSX.Element {
  const [poster] = usePoster(invitation)
  return (
    <div class="own-invitation">
      <Code key={invitation.id} invitation={invitation} url={poster?.url} />
      <div>
        <p>
          <b>{messages.quoted(invitation.purpose)}</b>
        </p>
        <Validity invitation={invitation} />
      </div>
    </div>
  )
}

type Poster = Awaited<ReturnType<ControlClient['invitationPoster']>>

/** The address of a page, without the code that follows it. */
function pageOf(url: string): string {
  return url.replace(/#.*/, '')
}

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

/**
 * The QR code, with buttons to copy and save it. A private code grants admission, so it appears only on request.
 * @param url the invitation's page, which a phone can open too
 */
function Code({ invitation, url }: { invitation: OwnInvitationView; url: string | undefined }): JSX.Element {
  const [isCopied, setCopied] = useState(false)
  const text = messages.invite
  const code = url ?? invitation.code
  const isSecret = invitation.private !== undefined
  // A private invitation's page needs the secret, which is in the code after its address.
  const webLink = url === undefined || isSecret ? url : pageOf(url)
  const [isShown, setShown] = useState(!isSecret)
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(webLink ?? invitation.link)
    setCopied(true)
  }
  return (
    <div class="invitation-code">
      {isSecret && <p class="small warning">{text.warning}</p>}
      {isShown ? (
        <QrCode text={code} label={text.code} />
      ) : (
        <Button text={text.reveal} onClick={() => setShown(true)} />
      )}
      {isShown && webLink !== undefined && <p class="website small">{webLink}</p>}
      <Button text={isCopied ? text.copied : text.copy} class="button" onClick={() => void copy()} />
      <Button text={text.save} onClick={() => savePicture(code)} />
    </div>
  )
}

function Validity({ invitation }: { invitation: OwnInvitationView }): JSX.Element {
  const { expires, reach, route, page } = invitation
  const text = messages.invite
  const audience = reach === 'internet' && route === 'direct' ? 'firewall' : reach
  return (
    <>
      {page !== undefined && audience === 'internet' ? (
        <p>{invitingMessages.sendLink}</p>
      ) : (
        <p>
          {text.reach[audience]}{' '}
          {audience === 'internet' ? (
            text.handOut
          ) : (
            <a href="#invite/elsewhere">{invitingMessages.inviteElsewhere}</a>
          )}
        </p>
      )}
      <p class="quiet small">{text.until(expires)}</p>
    </>
  )
}

function savePicture(code: string): void {
  drawCode(code, SAVED_PIXELS).toBlob((picture) => {
    if (picture !== null) saveFile('askee-invitation.png', picture, 'image/png')
  })
}
