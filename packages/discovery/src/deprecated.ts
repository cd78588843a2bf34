// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link unicodeDomain}. */
export { unicodeDomain as ownLetters } from './domains/name.ts'
/** @deprecated Use {@link InvitationsState}. */
export type { InvitationsState as RememberedInvitations } from './invitations.ts'
/** @deprecated Use {@link invitationsStateSchema}. */
export { invitationsStateSchema as rememberedSchema } from './invitations.ts'
/** @deprecated Use {@link isPeerAddress}. */
export { isPeerAddress as isPeer } from './link.ts'
