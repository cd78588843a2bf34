import type { ControlClient, OwnInvitationView, OwnProjectView } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { saveStream } from '../campaign/save-stream.ts'
import { ActionButton, ActionForm, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert } from '../components/basics.tsx'
import { TextField } from '../components/controls.tsx'
import { messages, requesterName } from '../i18n/index.ts'
import { invitingMessages } from '../i18n/inviting.ts'
import { usePicture } from '../project/content.tsx'
import { desktop } from '../prompt/desktop.ts'

/** Shows what an invitation's page begins with, which is also what a messenger shows for its link. */
export function PagePreview(props: {
  invitation: OwnInvitationView
  profile: OwnProjectView['profile'] | undefined
}): JSX.Element {
  const { invitation, profile } = props
  const picture = usePicture(profile?.picture)
  const text = invitingMessages
  const [introduction] = profile?.about.split('\n') ?? []
  return (
    <figure class="page-preview">
      <figcaption class="quiet small">
        {text.preview}{' '}
        {invitation.page !== undefined &&
          // The desktop app opens no other site, so the researcher gets the address to copy.
          (desktop !== undefined ? (
            <code>{invitation.page}</code>
          ) : (
            <a href={invitation.page} target="_blank" rel="noopener noreferrer">
              {text.openPage}
            </a>
          ))}
      </figcaption>
      <div>
        {picture !== undefined && <img src={picture} alt="" />}
        <p>
          <b>{text.asks(requesterName(invitation.name))}</b>
        </p>
        <p dir="auto">{messages.quoted(invitation.purpose)}</p>
        {introduction && (
          <p class="quiet small" dir="auto">
            {introduction}
          </p>
        )}
      </div>
    </figure>
  )
}

/**
 * Makes a page for the researcher's own website.
 * @param url the address that was accepted last
 */
export function OwnWebsite(props: {
  invitation: OwnInvitationView
  url: string | undefined
  onAddress(agent: ControlClient, url: string): Promise<unknown>
}): JSX.Element {
  const { invitation, url, onAddress } = props
  const [typed, setTyped] = useState('')
  const actions = useActionRunner()
  const text = invitingMessages
  return (
    <details>
      <summary>{text.ownWebsite}</summary>
      <div>
        <p>{text.ownWebsiteHint}</p>
        {invitation.reach !== 'internet' && <p class="warning">{text.localPage}</p>}
        <ActionForm
          submit={messages.invite.makeCode}
          class="plain"
          act={(agent) => onAddress(agent, typed.trim())}
        >
          <TextField
            id={`page-${invitation.id}`}
            label={messages.invite.pageAddress}
            maxLength={200}
            value={typed}
            onInput={setTyped}
          />
        </ActionForm>
        {url !== undefined && (
          <>
            <p>{text.upload(url)}</p>
            <div class="acts">
              <ActionButton
                text={text.savePage}
                actions={actions}
                act={async (agent) =>
                  saveStream('askee-page.zip', await agent.invitationPage(invitation.id, { url }))
                }
              />
            </div>
            <ErrorAlert error={actions.error} />
          </>
        )}
      </div>
    </details>
  )
}
