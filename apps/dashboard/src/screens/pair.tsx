import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, Loading, Section } from '../components/basics.tsx'
import { pairingMessages as text } from '../i18n/pairing.ts'
import { PairingCodeForm } from '../pairing/code-form.tsx'
import { PairingOffer } from '../pairing/offer.tsx'

/** "Add my other computer", for both computers. @param id a code that was typed on another screen */
export function PairScreen({ id }: { id: string }): JSX.Element {
  const { value, error, reload } = usePolledQuery(
    (agent) => agent.pairing(),
    '',
    ({ offer }) => offer?.state === 'waiting' || offer?.state === 'reviewing',
  )
  const actions = useActionRunner()
  if (value === undefined) return <Loading error={error} />
  const { offer, name } = value
  if (id === '' && offer !== null && offer.state !== 'ended')
    return <PairingOffer key={offer.state} offer={offer} onChange={reload} />
  return (
    <>
      <Headline say={text.say} because={id === '' ? text.because : undefined} />
      {id === '' && (
        <Section title={text.sender} note={offer === null ? undefined : text.ended}>
          <div class="acts pairing-start">
            <ActionButton
              class="button"
              text={text.show}
              actions={actions}
              act={(agent) => agent.startPairing({ purpose: text.purpose }).then(reload)}
            />
          </div>
          <ErrorAlert error={actions.error} />
        </Section>
      )}
      <Section title={text.helper}>
        <PairingCodeForm code={id} name={name} />
      </Section>
    </>
  )
}
