import { type ConsentRegistry, verifyConsentManifest } from '@askee/consent'
import { errorText } from '@askee/core'
import {
  createDomainWatcher,
  type DomainDiscovery,
  type DomainWatcher,
  type InvitationService,
  watchedDomainsSchema,
} from '@askee/discovery'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

/** Polls the watched domains and adds their new invitations to the pending ones. */
export function openDomainPoller(
  base: AgentContext,
  domains: DomainDiscovery,
  consents: Pick<ConsentRegistry, 'list' | 'invite'>,
  invitations: Pick<InvitationService, 'remember' | 'rememberStun'>,
): DomainWatcher {
  const memory = openDisposableStateFile(base, 'domains', watchedDomainsSchema)
  const offer = (text: string, peers: readonly string[], stun?: string): boolean => {
    try {
      const { id } = verifyConsentManifest(text).manifest
      // The invitation is known, so the user's answer to it stands.
      if (consents.list().some(({ manifest }) => manifest.id === id)) return false
      const entry = consents.invite(text)
      invitations.remember(entry.id, peers, entry.manifest.until)
      invitations.rememberStun(entry.id, stun)
      return true
    } catch (error) {
      base.logger.info({ error: errorText(error) }, 'an invitation of a watched domain cannot be used')
      return false
    }
  }
  return createDomainWatcher({ ...base, domains, memory, offer })
}
