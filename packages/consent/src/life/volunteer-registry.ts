import { errorText, ListenerSet } from '@askee/core'
import { isLive, loadConsents, toConsentEntry } from './consents.ts'
import { createLocalGate } from './consents-gate.ts'
import { createEffectRunner, type RegistryContext } from './effect-runner.ts'
import { createGranter } from './granter.ts'
import { openConsentHistory } from './history.ts'
import { createRevocationEpoch } from './own-epoch.ts'
import { createConsentTables } from './records.ts'
import type { ConsentRegistry, ConsentRegistryComponents, ConsentRegistryInit } from './registry.ts'
import { createRevoker } from './revoker.ts'
import { createStatusSigner } from './status-signer.ts'
import { createUsageCounter } from './use-counter.ts'

/** Opens the consent registry. Stored tokens are not trusted: each is verified when it is loaded from the database. */
export function createConsentRegistry(
  components: ConsentRegistryComponents,
  { subject }: ConsentRegistryInit,
): ConsentRegistry {
  const { database, volunteer, logger, clock } = components
  const statusUri = `askee://${subject}/consent-status`
  const history = openConsentHistory(components)
  const records = createConsentTables(database)
  const consents = loadConsents(records, history, { issuer: volunteer.id, subject }, logger)
  const logFailure = (error: unknown): void =>
    logger.error({ error: errorText(error) }, 'a listener of consents failed')
  const context: RegistryContext = {
    ...components,
    subject,
    statusUri,
    records,
    history,
    consents,
    status: createStatusSigner(components, consents, statusUri),
    uses: createUsageCounter(history),
    epoch: createRevocationEpoch(components, records),
    endListeners: new ListenerSet(logFailure),
    revocationListeners: new ListenerSet(logFailure),
  }
  const runner = createEffectRunner(context)
  const revoker = createRevoker(context, runner)
  return {
    ...createLocalGate(consents, clock),
    ...createGranter(context, runner),
    ...revoker,
    history,
    statusUri,
    statusList: context.status.sign,
    onEnded: context.endListeners.add,
    onRevoked: context.revocationListeners.add,
    list: () => consents.all().map((consent) => toConsentEntry(consent, clock.now())),
    show: (id) => toConsentEntry(consents.find(id), clock.now()),
    hasLiveConsent: (requester) => consents.ofRequester(requester).some((one) => isLive(one, clock.now())),
    used(consentId, use) {
      const consent = consents.ofToken(consentId)
      if (consent !== undefined) context.uses.add(consent.id, use)
    },
  }
}
