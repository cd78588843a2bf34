/**
 * Lets volunteers and requesters find each other in two ways. An invitation is a link or QR code that leads to a signed
 * manifest and bootstrap peers. A domain lists its nodes in DNS and on its website. `@askee/discovery/pictures` draws and reads
 * QR codes.
 */

export { type AddressScope, getHost, getPeerId, isForOwnNetwork, listRelayHosts } from './addresses.ts'
export { createDomainDiscovery, type DomainDiscovery } from './domains/domains.ts'
export type { DomainDiscoveryResult } from './domains/findings.ts'
export { isDomainLike, parseDomainName, toUnicodeDomain } from './domains/name.ts'
export { MAX_SIGNAL_AGE_MS, signParticipationLine } from './domains/participation.ts'
export { createDomainWatcher, type DomainWatcher, watchedDomainsSchema } from './domains/watch.ts'
export { WELL_KNOWN_PATH } from './domains/website.ts'
export {
  type InvitationErrorCode,
  invitationError as refuseInvitation,
  OWN_NETWORK_TEXT,
  ownInvitationError,
} from './errors.ts'
export { findInvitationLink, listLinkWarnings } from './find-link.ts'
export { deliverInvitation } from './inbox/delivery.ts'
export { createInbox, type Inbox, inboxStateSchema } from './inbox/inbox.ts'
export { listReadinessSignals, signReadinessCode, verifyReadinessCode } from './inbox/signal.ts'
export * from './invitations.ts'
export {
  buildFullLink,
  createInvitationSecret,
  isPeerAddress,
  isSiteLink,
  parseInvitationLink,
} from './link.ts'
export { offerPairing, type PairingOffer, redeemPairingCode } from './pairing.ts'
export * from './recovery-code.ts'
