import type { ConsentInUseView, HistoryEntryView } from '@askee/client'
import type { JSX } from 'preact'
import { client, useLoaded } from '../agent/connection.ts'
import { revocationResult, revokeConsent } from '../agent/revocations.ts'
import { showLimit, shownLimits } from '../invitation/choices.ts'
import { ActionButton, useActions } from '../parts/actions.tsx'
import { ErrorAlert, Headline, Row, Section, saveFile } from '../parts/basics.tsx'
import { count, moment } from '../words/format.ts'
import { words } from '../words/index.ts'

/** Shows a granted or refused consent, with its limits, its history and a button to revoke it. */
export function ConsentDetails({
  consent,
  reload,
}: {
  consent: ConsentInUseView
  reload: () => void
}): JSX.Element {
  const act = useActions()
  const revoked = revocationResult(consent.id)
  const history = useLoaded((agent) => agent.consentHistory(consent.id), consent.id)
  const name = consent.name === null ? words.now.somebody : words.quoted(consent.name)
  const end = async (): Promise<void> => {
    await revokeConsent(consent.id)
    reload()
    history.reload()
  }
  const isGiven = consent.live || consent.phase === 'suspended'
  const say =
    revoked === undefined ? `${name}: ${words.consents.phases[consent.phase]}.` : words.consents.ended(name)
  const because =
    revoked === undefined
      ? consent.purpose && words.quoted(consent.purpose)
      : words.consents.endedWhy(revoked.stoppedTasks, revoked.killMs)
  return (
    <>
      <Headline say={say} because={because} />
      {isGiven && (
        <div class="acts">
          <ActionButton class="button" actions={act} act={end}>
            {words.consents.end}
          </ActionButton>
          {consent.live && consent.renewalsLeft > 0 && (
            <ActionButton class="plain" actions={act} act={() => client().renew(consent.id, {}).then(reload)}>
              {words.consents.renew}
            </ActionButton>
          )}
        </div>
      )}
      <ErrorAlert error={act.error} />
      <Limits consent={consent} />
      {history.value !== undefined && <History entries={history.value} />}
      {consent.textDigest !== null && (
        <p class="part quiet small">
          {words.consents.signedWith} <code>{consent.textDigest}</code>
        </p>
      )}
    </>
  )
}

function Limits({ consent }: { consent: ConsentInUseView }): JSX.Element {
  const { limits, storage } = consent
  const used =
    storage === null ? undefined : `${words.settings.storage}: ${count(storage.usedBytes / 1e9)} GB`
  return (
    <Section title={words.review.atMost}>
      <ul class="rows">
        {shownLimits(limits).map((limit) => (
          <Row
            key={limit}
            name={words.limits[limit].name}
            note={(limit === 'storageGbMax' && used) || words.limits[limit].note}
          >
            {showLimit(limit, limits[limit])}
          </Row>
        ))}
        <Row name={words.review.until} note={words.review.untilNote}>
          {moment(consent.expires)}
        </Row>
      </ul>
    </Section>
  )
}

function History({ entries }: { entries: readonly HistoryEntryView[] }): JSX.Element {
  const act = useActions()
  const save = async (index: number): Promise<void> => {
    const proof = await client().proveAudit(index)
    saveFile(`askee-proof-${index}.json`, JSON.stringify(proof, null, 2), 'application/json')
  }
  return (
    <Section title={words.consents.history}>
      <ul class="rows">
        {[...entries].reverse().map(({ sequence, at, act: what, receipt }) => (
          <Row key={sequence} name={moment(at)} note={words.consents.acts[what] ?? what}>
            {receipt !== null && (
              <ActionButton
                class="link small"
                label={`${words.consents.proof}: ${words.consents.entry(receipt.index)}`}
                actions={act}
                act={() => save(receipt.index)}
              >
                {words.consents.proof}
              </ActionButton>
            )}
          </Row>
        ))}
      </ul>
      <ErrorAlert error={act.error} />
    </Section>
  )
}
