import type { ControlClient, PairingOfferView } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, ShellCommand } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { computerName, messages, requesterName } from '../i18n/index.ts'
import { pairingMessages as text } from '../i18n/pairing.ts'
import { navigateTo } from '../routes.ts'

/** This computer's code, and then the computer that has entered it. */
export function PairingOffer({
  offer,
  onChange,
}: {
  offer: PairingOfferView
  onChange: () => void
}): JSX.Element {
  const actions = useActionRunner()
  const { state, computer } = offer
  const name = computerName(computer?.node ?? '', computer?.name && messages.quoted(computer.name))
  const cancel = (agent: ControlClient) => agent.cancelPairing().then(onChange)
  const runExample = async (agent: ControlClient) =>
    navigateTo('job', (await agent.startExampleJob({ name: text.exampleName })).id)
  return (
    <>
      {state === 'waiting' && <Code offer={offer} />}
      {state === 'reviewing' && <Headline say={text.entered} because={text.agree(name)} />}
      {state === 'joined' && (
        <>
          <Headline say={text.joined(name)} because={text.idle} />
          <p class="pairing-note">{text.atOnce(messages.quoted(messages.prompt.workNow))}</p>
        </>
      )}
      <div class="acts">
        {state === 'joined' && (
          <>
            <ActionButton class="button" text={text.example} actions={actions} act={runExample} />
            <LinkButton href="#new-job" text={text.own} />
          </>
        )}
        <ActionButton text={state === 'joined' ? text.another : text.cancel} actions={actions} act={cancel} />
      </div>
      <ErrorAlert error={actions.error} />
    </>
  )
}

function Code({ offer: { code, longCodes, name, expires } }: { offer: PairingOfferView }): JSX.Element {
  const isOpen = useAgentQuery((agent) => agent.admission()).value?.mode === 'anyone'
  return (
    <>
      <Headline say={text.type} because={text.where(messages.quoted(text.title))} />
      <p class="pairing-code" translate={false}>
        {code}
      </p>
      <p class="pairing-note">
        {text.asks(requesterName(name))} {text.secret(expires)} {isOpen && text.isOpen}
      </p>
      <p class="pairing-note quiet">{messages.invite.fragments}</p>
      <details class="pairing-note">
        <summary>{text.trouble}</summary>
        {longCodes.length > 0 && <p>{text.longCode}</p>}
        {longCodes.map((long) => (
          <ShellCommand key={long}>{long}</ShellCommand>
        ))}
        <p class="pairing-note">
          <a href="#invite">{text.elsewhere}</a>
        </p>
      </details>
    </>
  )
}
