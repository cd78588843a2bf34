import type {
  AnnouncedPersonalityView,
  FragmentExchangeSettingRequest,
  PartnerHistoryView,
  PartnerView,
  PersonalityView,
} from '@askee/client'
import type { NodeId, Startable } from '@askee/core'
import type { SecretSharingOptions } from '@askee/keys'
import type { PersonalityAnnouncement } from '../announcement.ts'
import type { CacheStats } from '../cache.ts'
import type { FragmentProject, LastingFragmentTable } from '../fragments/index.ts'
import type { Continent, PersonalityGenesis, PersonalityQuirks, PersonalityTraits } from '../genesis.ts'
import type { InteractionKind, PartnerRelationship } from '../relationship.ts'
import type { RelationshipStore } from '../relationships.ts'

/** This agent's personality: its identity, its partners, and the fragments of it that other machines store. */
export interface PersonalityService extends Startable {
  view(): Omit<PersonalityView, 'fragments'> & { fragments: Omit<PersonalityView['fragments'], 'lasting'> }
  counts(): PersonalityMetrics
  traits(): PersonalityTraits
  quirks(): PersonalityQuirks
  /**
   * Looks up the personality that another node announced.
   * @throws AskeeError `personality/unknown`, `mesh/*`
   */
  of(node: NodeId): Promise<AnnouncedPersonalityView>
  /** Sets whether fragments are exchanged with other nodes, and records the change in the audit log. */
  exchange(setting: FragmentExchangeSettingRequest['setting']): Promise<void>
  /** Sets the personality's continent. Null removes it. */
  settle(place: Continent | null): Promise<void>
  /** Records an interaction with another node. */
  observe(partner: NodeId, interaction: InteractionKind): void
  /** Sets the function that reports the credit earned from each requester. Each increase counts as a `settled` interaction. */
  observeCredit(source: () => ReadonlyMap<NodeId, bigint>): void
  /** This personality's announcement for a project, or null if the user has turned the exchange off. */
  announcementFor(project: NodeId): Uint8Array | null
  /**
   * Verifies an announcement for this node, and returns it with the last one that its personality made as a partner.
   * @throws AskeeError `codec/*`, `signature/*`, `personality/foreign`
   */
  verify(bytes: Uint8Array): [PersonalityAnnouncement, PersonalityAnnouncement | undefined]
  /** Applies a partner's verified announcement. */
  recognize(announced: PersonalityAnnouncement): void
  readonly onPartnerMove: RelationshipStore['onMove']
  /** Lists partners, most recently seen first. */
  partners(): PartnerView[]
  /**
   * Returns the history of the relationship with one partner.
   * @param id a node ID, or a part of one
   * @throws AskeeError `personality/unknown-partner`, `personality/ambiguous-partner`
   */
  partner(id: string): PartnerHistoryView
  /**
   * Splits the personality's seed into secret shares, and records the split in the audit log.
   * @throws AskeeError `keys/share-count`
   */
  split(count: SecretSharingOptions): Promise<readonly string[]>
  /**
   * Replaces this node's personality with the one that the shares restore. Then asks the restored personality's former partners
   * what they remember of it.
   * @throws AskeeError `keys/share*`, `personality/in-use`, `personality/alive`
   */
  restore(shares: readonly string[]): Promise<void>
  /**
   * Like `restore`. This node's own seed restores only the rest, and is never refused.
   * @param restoreRest runs after the checks and before the personality is replaced, so that an interrupted restore can be repeated
   */
  restoreFromSeed(seed: Uint8Array, restoreRest?: () => SavedHistory | undefined): Promise<void>
  /** Gives this node a new secret, and so a new personality. Its history, traits and quirks stay. */
  replaceSeed(): Promise<void>
  /** The permanent record, including the secret seed. */
  genesis(): PersonalityGenesis
  /** As many of the most recent relationships as fit in a fragment. */
  recentRelationships(): readonly PartnerRelationship[]
  /** The setting for fragments on disk. A stored `on` without it covers only memory. */
  diskSetting(): FragmentExchangeSettingRequest['setting']
  /** Stores the core fragments of a project's volunteers from now on. Returns what is needed to store their lasting ones. */
  holdFor(project: FragmentProject): FragmentProject & { readonly table: LastingFragmentTable }
}

interface SavedHistory {
  readonly life?: Pick<PersonalityGenesis, 'birth' | 'place'> | undefined
  readonly relationships: readonly PartnerRelationship[]
}

/** Metrics since the agent started. */
export interface PersonalityMetrics {
  /** How many relationship lookups were answered from the hot cache, from the warm cache, and from disk. */
  readonly found: CacheStats
  /** The number of updates to relationships. */
  readonly changes: number
  /** How long loading the personality took, in seconds. */
  readonly loading: number
}
