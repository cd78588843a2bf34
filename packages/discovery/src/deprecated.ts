// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link toUnicodeDomain}. */
export { toUnicodeDomain as ownLetters } from './domains/name.ts'
/** @deprecated Use {@link InvitationsState}. */
export type { InvitationsState as RememberedInvitations } from './invitations.ts'
/** @deprecated Use {@link invitationsStateSchema}. */
export { invitationsStateSchema as rememberedSchema } from './invitations.ts'
/** @deprecated Use {@link isPeerAddress}. */
export { isPeerAddress as isPeer } from './link.ts'
/** @deprecated Use {@link AddressScope}. */
export type { AddressScope as Reach } from './addresses.ts'
/** @deprecated Use {@link DomainDiscovery}. */
export type { DomainDiscovery as Domains } from './domains/domains.ts'
/** @deprecated Use {@link createDomainDiscovery}. */
export { createDomainDiscovery as createDomains } from './domains/domains.ts'
/** @deprecated Use {@link parseDomainName}. */
export { parseDomainName as readDomain } from './domains/name.ts'
/** @deprecated Use {@link parseInvitationLink}. */
export { parseInvitationLink as readLink } from './link.ts'
/** @deprecated Use {@link signParticipationLine}. */
export { signParticipationLine as signParticipation } from './domains/participation.ts'
/** @deprecated Use {@link DomainDiscoveryResult}. */
export type { DomainDiscoveryResult as DomainFindings } from './domains/findings.ts'
/** @deprecated Use {@link DomainWatcher}. */
export type { DomainWatcher as DomainWatch } from './domains/watch.ts'
/** @deprecated Use {@link createDomainWatcher}. */
export { createDomainWatcher as createDomainWatch } from './domains/watch.ts'
/** @deprecated Use {@link InvitationService}. */
export type { InvitationService as Invitations } from './invitations.ts'
/** @deprecated Use {@link InvitationServiceComponents}. */
export type { InvitationServiceComponents as InvitationsComponents } from './invitations.ts'
/** @deprecated Use {@link createInvitationService}. */
export { createInvitationService as createInvitations } from './invitations.ts'
