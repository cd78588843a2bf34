import type { ConsentHistoryEntryView, ConsentWithUsageView } from '@askee/client'
import type { JSX } from 'preact'
import { getControlClient, useAgentQuery } from '../agent/connection.ts'
import { getRevocationResult, revokeConsent } from '../agent/revocations.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, ListRow, ScreenHeadline, Section, saveFile } from '../components/basics.tsx'
import { count, moment } from '../i18n/format.ts'
import { messages } from '../i18n/index.ts'
import { formatLimit, visibleLimitNames } from '../invitation/choices.ts'

/** Shows a granted or refused consent, with its limits, its history and a button to revoke it. */
export function ConsentDetails({
  consent,
  reload,
}: {
  consent: ConsentWithUsageView
  reload: () => void
}): JSX.Element {
  const act = useActionRunner()
  const revoked = getRevocationResult(consent.id)
  const history = useAgentQuery((agent) => agent.consentHistory(consent.id), consent.id)
  const name = consent.name === null ? messages.now.somebody : messages.quoted(consent.name)
  const end = async (): Promise<void> => {
    await revokeConsent(consent.id)
    reload()
    history.reload()
  }
  const isGiven = consent.live || consent.phase === 'suspended'
  const say =
    revoked === undefined
      ? `${name}: ${messages.consents.phases[consent.phase]}.`
      : messages.consents.ended(name)
  const because =
    revoked === undefined
      ? consent.purpose && messages.quoted(consent.purpose)
      : messages.consents.endedWhy(revoked.stoppedTasks, revoked.killMs)
  return (
    <>
      <ScreenHeadline say={say} because={because} />
      {isGiven && (
        <div class="acts">
          <ActionButton class="button" actions={act} act={end}>
            {messages.consents.end}
          </ActionButton>
          {consent.live && consent.renewalsLeft > 0 && (
            <ActionButton
              class="plain"
              actions={act}
              act={() => getControlClient().renew(consent.id, {}).then(reload)}
            >
              {messages.consents.renew}
            </ActionButton>
          )}
        </div>
      )}
      <ErrorAlert error={act.error} />
      <Limits consent={consent} />
      {history.value !== undefined && <History entries={history.value} />}
      {consent.textDigest !== null && (
        <p class="part quiet small">
          {messages.consents.signedWith} <code>{consent.textDigest}</code>
        </p>
      )}
    </>
  )
}

function Limits({ consent }: { consent: ConsentWithUsageView }): JSX.Element {
  const { limits, storage } = consent
  const used =
    storage === null ? undefined : `${messages.settings.storage}: ${count(storage.usedBytes / 1e9)} GB`
  return (
    <Section title={messages.review.atMost}>
      <ul class="rows">
        {visibleLimitNames(limits).map((limit) => (
          <ListRow
            key={limit}
            name={messages.limits[limit].name}
            note={(limit === 'storageGbMax' && used) || messages.limits[limit].note}
          >
            {formatLimit(limit, limits[limit])}
          </ListRow>
        ))}
        <ListRow name={messages.review.until} note={messages.review.untilNote}>
          {moment(consent.expires)}
        </ListRow>
      </ul>
    </Section>
  )
}

function History({ entries }: { entries: readonly ConsentHistoryEntryView[] }): JSX.Element {
  const act = useActionRunner()
  const save = async (index: number): Promise<void> => {
    const proof = await getControlClient().proveAudit(index)
    saveFile(`askee-proof-${index}.json`, JSON.stringify(proof, null, 2), 'application/json')
  }
  return (
    <Section title={messages.consents.history}>
      <ul class="rows">
        {[...entries].reverse().map(({ sequence, at, act: what, receipt }) => (
          <ListRow key={sequence} name={moment(at)} note={messages.consents.acts[what] ?? what}>
            {receipt !== null && (
              <ActionButton
                class="link small"
                label={`${messages.consents.proof}: ${messages.consents.entry(receipt.index)}`}
                actions={act}
                act={() => save(receipt.index)}
              >
                {messages.consents.proof}
              </ActionButton>
            )}
          </ListRow>
        ))}
      </ul>
      <ErrorAlert error={act.error} />
    </Section>
  )
}
