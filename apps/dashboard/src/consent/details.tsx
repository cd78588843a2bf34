import {
  type ConsentHistoryEntryView,
  type ConsentWithUsageView,
  isReplacementReason,
  type RevocationResultView,
} from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { getRevocationResult, revokeConsent } from '../agent/revocations.ts'
import { ActionButton, ProofButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, ListRow, ListSection, Section } from '../components/basics.tsx'
import { count, delay, lookUp, messages, moment, requesterName } from '../i18n/index.ts'
import { formatLimit, visibleLimitNames } from '../invitation/choices.ts'
import { navigateTo } from '../routes.ts'
import { CreditNameForm } from './credit-name.tsx'
import { Farewell } from './farewell.tsx'

/** Shows a granted or refused consent, with its history. One that is in force also has its limits and a button to revoke it. */
export function ConsentDetails(props: { consent: ConsentWithUsageView; reload: () => void }): JSX.Element {
  const { consent, reload } = props
  const text = messages.consents
  const act = useActionRunner()
  const revoked = getRevocationResult(consent.id)
  const history = useAgentQuery((agent) => agent.consentHistory(consent.id), consent.id)
  const name = requesterName(consent.name)
  const end = async (): Promise<void> => {
    await revokeConsent(consent.id)
    reload()
    history.reload()
  }
  const isGiven = revoked === undefined && (consent.live || consent.phase === 'suspended')
  const say = revoked === undefined ? `${name}: ${text.phases[consent.phase]}.` : text.ended(name)
  const purpose = consent.purpose && messages.quoted(consent.purpose)
  const because = revoked === undefined ? purpose : describeRevocation(revoked)
  return (
    <>
      <Headline say={say} because={because} />
      {isGiven && (
        <div class="acts">
          <ActionButton text={text.end} actions={act} act={end} />
          {consent.live && consent.renewalsLeft > 0 && (
            <ActionButton
              text={text.renew}
              actions={act}
              act={(agent) => agent.renew(consent.id, {}).then(reload)}
            />
          )}
        </div>
      )}
      {consent.phase === 'refused' && (
        <div class="acts">
          <ActionButton
            text={messages.review.reopen}
            actions={act}
            act={async (agent) => navigateTo('consent', (await agent.reopenInvitation(consent.id)).id)}
          />
        </div>
      )}
      <ErrorAlert error={act.error} />
      {isGiven && <Limits consent={consent} />}
      {!isGiven && consent.textDigest !== null && !consent.isPractice && <Farewell consent={consent} />}
      {consent.textDigest !== null && !consent.isPractice && (
        <CreditNameForm key={consent.id} consent={consent.id} />
      )}
      {history.value !== undefined && <History entries={history.value} />}
      {consent.textDigest !== null && (
        <p class="part quiet small">
          {text.signedWith} <code>{consent.textDigest}</code>
        </p>
      )}
    </>
  )
}

function describeRevocation({ stoppedTasks, killMs }: RevocationResultView): string {
  const { endedWhy, stoppedAfter } = messages.consents
  const stopped = endedWhy(stoppedTasks)
  return stoppedTasks === 0 || killMs === null ? stopped : `${stopped} ${stoppedAfter(delay(killMs))}`
}

function Limits({ consent }: { consent: ConsentWithUsageView }): JSX.Element {
  const { limits, storage } = consent
  const used =
    storage === null ? undefined : `${messages.diagnostics.storage}: ${count(storage.usedBytes / 1e9)} GB`
  return (
    <ListSection title={messages.review.atMost}>
      {visibleLimitNames(limits).map((limit) => (
        <ListRow
          key={limit}
          name={messages.limits[limit].name}
          note={(limit === 'storageGbMax' && used) || messages.limits[limit].note}
          value={formatLimit(limit, limits[limit])}
        />
      ))}
      <ListRow
        name={messages.review.until}
        note={messages.review.untilNote}
        value={moment(consent.expires)}
      />
    </ListSection>
  )
}

/** The translated name of an event in a consent's history. */
export function describeConsentEvent(
  act: string,
  content: ConsentHistoryEntryView['content'] | null,
): string | undefined {
  const isReplaced = act === 'revoked' && isReplacementReason(content?.reason)
  return isReplaced ? messages.review.replaced : lookUp(messages.consents.acts, act)
}

/** Lists what happened, newest first. Consecutive tasks share one row, which has the proof of the newest. */
function History({ entries }: { entries: readonly ConsentHistoryEntryView[] }): JSX.Element {
  const act = useActionRunner()
  const text = messages.consents
  const rows = entries
    .filter((entry, index) => entry.act !== 'used' || entries[index + 1]?.act !== 'used')
    .reverse()
  return (
    <Section title={text.history}>
      <ul class="rows">
        {rows.map(({ sequence, at, act: what, content, receipt }) => (
          <ListRow
            key={sequence}
            name={moment(at)}
            note={describeConsentEvent(what, content) ?? what}
            value={receipt !== null && <ProofButton index={receipt.index} actions={act} />}
          />
        ))}
      </ul>
      <ErrorAlert error={act.error} />
    </Section>
  )
}
