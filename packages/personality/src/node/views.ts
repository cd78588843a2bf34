/** Describes partners and fragments for the control API. */
import type { PartnerView, PersonalityView } from '@askee/client'
import type { ConsentRegistry } from '@askee/consent'
import { type Milliseconds, type NodeId, type Timestamp, toHex } from '@askee/core'
import {
  FRAGMENT_KINDS,
  type FragmentHolder,
  type FragmentProject,
  fragmentDhtKey,
  MAX_PROJECT_FRAGMENT_BYTES,
  MAX_STORED_FRAGMENT_BYTES,
} from '../fragments/index.ts'
import { computePartnerFamiliarity, computePartnerTrust, type PartnerRelationship } from '../relationship.ts'
import type { RelationshipStore } from '../relationships.ts'
import { explainShortage } from '../shortage.ts'
import type { ExchangeSetting } from './exchange-setting.ts'
import type { OwnPersonality, PersonalityMesh } from './own-personality.ts'

interface FragmentSources {
  readonly mesh: PersonalityMesh
  readonly consents: ConsentRegistry
  readonly relationships: RelationshipStore
  readonly setting: ExchangeSetting
  readonly own: OwnPersonality
  readonly holder: FragmentHolder
  readonly project: FragmentProject
  /** The time since the last interaction with a partner. */
  readonly idleTime: Milliseconds
}

export function toPartnerView(relationship: PartnerRelationship, now: Timestamp): PartnerView {
  const { partner, personality, since, seen, counts } = relationship
  const comfort = computePartnerFamiliarity(relationship, now)
  const trust = computePartnerTrust(relationship, now)
  return { node: partner, personality, since, seen, counts, comfort, trust }
}

export function toFragmentsView(sources: FragmentSources): Omit<PersonalityView['fragments'], 'lasting'> {
  const { mesh, consents, relationships, setting, own, holder, project, idleTime } = sources
  const active = setting.isActive()
  const inactive = setting.get() === 'off' ? 'off' : 'no-consent'
  const projects = new Set(consents.list().map(({ manifest }) => manifest.requester))
  const hasContent = {
    core: true,
    relationships: relationships.recent(1).length > 0,
    behavior: idleTime < FRAGMENT_KINDS.behavior.lifetime,
  }
  return {
    setting: setting.get(),
    active,
    own: own.placements().map(({ kind, holders, at, asked }) => {
      const wanted = FRAGMENT_KINDS[kind].copies
      const shortage = explainShortage({
        holders,
        wanted,
        obstacle: active ? (hasContent[kind] ? undefined : 'nothing-to-store') : inactive,
        hasPeers: mesh.peers().length > 0,
        // A project is no candidate for the faster kinds.
        asked: mesh.isSettling?.()
          ? undefined
          : asked?.filter((node) => kind === 'core' || !projects.has(node)),
      })
      const key = toHex(fragmentDhtKey(own.view().id as NodeId, kind))
      return { kind, key, holders: [...holders], wanted, at, shortage }
    }),
    others: {
      ...holder.holds(),
      maxBytes: project.admits()
        ? MAX_PROJECT_FRAGMENT_BYTES + (active ? MAX_STORED_FRAGMENT_BYTES : 0)
        : MAX_STORED_FRAGMENT_BYTES,
    },
  }
}
