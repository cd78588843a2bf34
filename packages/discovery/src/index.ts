/**
 * Floor 3: how volunteers and requesters find each other. By invitation: a signed manifest behind a link or a QR code, with the first
 * peers to meet. By the name of a domain, which says in DNS and on its website which computers are its own. Pictures of codes are made
 * and read by `@askee/discovery/pictures`.
 */
export type { Reach } from './addresses.ts'
export { createDomains, type Domains } from './domains/domains.ts'
export type { DomainFindings } from './domains/findings.ts'
export { isDomainLike, ownLetters, readDomain } from './domains/name.ts'
export { signParticipation } from './domains/participation.ts'
export { createDomainWatch, type DomainWatch, watchedDomainsSchema } from './domains/watch.ts'
export { WELL_KNOWN_PATH } from './domains/website.ts'
export { type InvitationErrorCode, refuse as refuseInvitation } from './errors.ts'
export { findLink } from './find-link.ts'
export {
  createInvitations,
  type Invitations,
  type InvitationsComponents,
  type OwnInvitation,
  type RememberedInvitations,
  rememberedSchema,
} from './invitations.ts'
export { isPeer, readLink } from './link.ts'
