export type { /** @deprecated */ AddressScope as Reach } from '../src/addresses.ts'
export {
  /** @deprecated */ createDomainDiscovery as createDomains,
  /** @deprecated */ type DomainDiscovery as Domains,
} from '../src/domains/domains.ts'
export type { /** @deprecated */ DomainDiscoveryResult as DomainFindings } from '../src/domains/findings.ts'
export {
  /** @deprecated */ parseDomainName as readDomain,
  /** @deprecated */ toUnicodeDomain as ownLetters,
} from '../src/domains/name.ts'
export {
  /** @deprecated */ signParticipationLine as signParticipation,
} from '../src/domains/participation.ts'
export {
  /** @deprecated */ createDomainWatcher as createDomainWatch,
  /** @deprecated */ type DomainWatcher as DomainWatch,
} from '../src/domains/watch.ts'
export {
  /** @deprecated */ createInvitationService as createInvitations,
  /** @deprecated */ type InvitationService as Invitations,
  /** @deprecated */ type InvitationServiceComponents as InvitationsComponents,
  /** @deprecated */ type InvitationsState as RememberedInvitations,
  /** @deprecated */ invitationsStateSchema as rememberedSchema,
} from '../src/invitations.ts'
export {
  /** @deprecated */ isPeerAddress as isPeer,
  /** @deprecated */ parseInvitationLink as readLink,
} from '../src/link.ts'
