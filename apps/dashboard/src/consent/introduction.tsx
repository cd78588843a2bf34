import type { ControlClient } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, Icon } from '../components/basics.tsx'
import { Button } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'
import { pairingMessages } from '../i18n/pairing.ts'
import { practiceMessages } from '../i18n/practice.ts'
import { pairedInvitations } from '../invitation/copy-warnings.tsx'
import type { Manifest } from '../invitation/manifest.ts'
import { ProjectText } from '../project/content.tsx'
import { useProjectFace } from '../prompt/project.tsx'
import { lookUpWebsite } from './domain-lookup.ts'

/** Who asks and what for, with the project's picture and description. */
export function Introduction({ id, manifest }: { id: string; manifest: Manifest }): JSX.Element {
  const text = messages.review
  const [mayConnect, setMayConnect] = useState(false)
  const { picture, about, website, missing } = useProjectFace(id, mayConnect)
  const name = manifest.name === undefined ? messages.prompt.unnamed : messages.quoted(manifest.name)
  return (
    <>
      <div class="face">
        {picture !== undefined && <img src={picture} alt="" />}
        <div>
          <Headline say={messages.tray.asks(name)} />
          <p class="purpose">{manifest.purpose.map(messages.quoted).join(' ')}</p>
        </div>
      </div>
      {(about || website) && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so the keyboard must reach it
        <figure class="their-words" tabIndex={0}>
          <figcaption class="quiet small">{messages.prompt.about}</figcaption>
          <ProjectText text={about ?? ''} />
          {website && <p class="website">{website}</p>}
        </figure>
      )}
      {missing === 'not-asked' && (
        <p class="quiet">
          <Button
            text={text.showProfile}
            class="link"
            busy={mayConnect}
            onClick={() => setMayConnect(true)}
          />{' '}
          {text.showProfileNote}
        </p>
      )}
      {missing === 'unreachable' && mayConnect && (
        <p class="quiet" role="status">
          {text.noProfile}
        </p>
      )}
    </>
  )
}

/** Who is known to ask, or one caution. Asking the domain needs a click, because it reveals the user's IP address. */
export function Origin(props: {
  id: string
  manifest: Manifest
  isPractice: boolean
  isConfirmed: boolean
  onAsked: () => void
}): JSX.Element {
  const { id, manifest, isPractice, isConfirmed, onAsked } = props
  const { domain } = manifest
  const text = messages.prompt
  const act = useActionRunner()
  const [isDenied, setDenied] = useState(false)
  const ask = async (agent: ControlClient, name: string): Promise<void> => {
    const { participants } = await lookUpWebsite(agent, name)
    setDenied(!participants.some((one) => one.confirmed && one.node === manifest.aud))
    onAsked()
  }
  const known =
    (isPractice && practiceMessages.origin) ||
    (pairedInvitations.has(id) && pairingMessages.origin) ||
    (isConfirmed && domain !== undefined && text.confirmed(domain))
  if (known) {
    return (
      <p class="origin-note" role="status">
        <Icon name="confirmed" /> <span>{known}</span>
      </p>
    )
  }
  return (
    <>
      <p class="origin-note" role="status">
        <Icon name="caution" />
        <span>
          {isDenied && domain !== undefined ? text.denied(domain) : text.caution}{' '}
          {domain !== undefined && (
            <ActionButton
              text={text.checkDomain(domain)}
              class="link"
              actions={act}
              act={(agent) => ask(agent, domain)}
            />
          )}
        </span>
      </p>
      <ErrorAlert error={act.error} />
    </>
  )
}
