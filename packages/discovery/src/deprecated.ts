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
